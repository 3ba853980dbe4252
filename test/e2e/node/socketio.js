'use strict';
// Socket.IO with both Redis adapters: one server on each node, with two clients each. Arguments: the Redis ports.
const assert = require('node:assert/strict');
const { once } = require('node:events');
const http = require('node:http');
const { createAdapter, createShardedAdapter } = require('@socket.io/redis-adapter');
const { createClient } = require('redis');
const { Server } = require('socket.io');
const { io } = require('socket.io-client');
const { check, run } = require('./cases');

const ports = process.argv.slice(2).map(Number);

async function startServer(port, adapter) {
    const connect = () => createClient({ socket: { host: '127.0.0.1', port } }).connect();
    const listener = http.createServer().listen(0, '127.0.0.1');
    await once(listener, 'listening');
    const server = new Server(listener, { adapter: adapter(await connect(), await connect()) });
    server.on('port', (answer) => answer(port));
    for (let i = 0; i < 2; i++) {
        const client = io(`http://127.0.0.1:${listener.address().port}`, { forceNew: true, transports: ['websocket'] });
        client.on('port', (answer) => answer(port));
        await once(client, 'connect');
    }
    return server;
}

run(async () => {
    for (const adapter of [createAdapter, createShardedAdapter]) {
        const [first] = await Promise.all(ports.map((port) => startServer(port, adapter)));
        while ((await first.of('/').adapter.serverCount()) < ports.length) {
            // The adapter does not report when it has subscribed.
        }
        await check(`${adapter.name}: fetchSockets returns the clients of all servers`, async () => {
            assert.equal((await first.fetchSockets()).length, 2 * ports.length);
        });
        await check(`${adapter.name}: all other servers acknowledge`, async () => {
            assert.deepEqual((await first.serverSideEmitWithAck('port')).sort(), ports.slice(1));
        });
        await check(`${adapter.name}: all clients acknowledge a broadcast`, async () => {
            assert.deepEqual((await first.timeout(30000).emitWithAck('port')).sort(), [...ports, ...ports].sort());
        });
    }
});

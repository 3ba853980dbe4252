'use strict';
// A Redis Cluster client with its default options: cluster.js LIBRARY PORT. cluster_clients/run drives it.
//
// Each line of the input is a request, and gets one line of JSON:
//
//     send N    sends N commands, one after the other
//     start     begins to send a command every few milliseconds, without waiting for replies
//     report    says what has happened since the last report
//     count     says how many keys SCAN and DBSIZE find on all nodes together
const readline = require('readline');

const [library, port] = process.argv.slice(2);
const PAUSE_MS = 5;
const SLOW_MS = 1000;

async function open() {
    if (library === 'ioredis') {
        const client = new (require('ioredis').Cluster)([{ host: '127.0.0.1', port }]).on('error', () => {});
        await new Promise((resolve) => client.once('ready', resolve));
        return { client, nodes: async () => client.nodes('master').map((node) => (words) => node.call(...words)) };
    }
    const client = require('redis').createCluster({ rootNodes: [{ url: `redis://127.0.0.1:${port}` }] });
    await client.on('error', () => {}).connect();
    const nodes = () => Promise.all(client.masters.map((node) => client.nodeClient(node)));
    return { client, nodes: async () => (await nodes()).map((node) => (words) => node.sendCommand(words)) };
}

let state = { done: 0, errors: [], troubled_until: 0 };
const pending = new Set();
let number = 0;

// Writes a key and reads it back.
async function visit(client) {
    const key = `${library}:${number % 500}`;
    const began = { at: Date.now(), value: String(number++) };
    pending.add(began);
    try {
        await client.set(key, began.value);
        const value = await client.get(key);
        if (value === null || Number(value) < Number(began.value))
            throw new Error(`${key} is ${value} after ${began.value} was written`);
        state.done += 2;
    } catch (error) {
        state.errors.push(String(error));
        began.at = 0;
    }
    pending.delete(began);
    if (Date.now() - began.at > SLOW_MS)
        state.troubled_until = Date.now() / 1000;
}

async function count(nodes) {
    const found = { keys: 0, distinct: 0, dbsize: 0 };
    const distinct = new Set();
    for (const ask of await nodes()) {
        found.dbsize += await ask(['DBSIZE']);
        let cursor = '0';
        do {
            let keys;
            [cursor, keys] = await ask(['SCAN', cursor, 'COUNT', '200']);
            found.keys += keys.length;
            keys.forEach((key) => distinct.add(key));
        } while (cursor !== '0');
    }
    return { ...found, distinct: distinct.size };
}

function report() {
    const stuck = [...pending].some((began) => Date.now() - began.at > SLOW_MS);
    const told = { ...state, troubled_until: stuck ? Date.now() / 1000 : state.troubled_until };
    state = { done: 0, errors: [], troubled_until: 0 };
    return told;
}

async function main() {
    const { client, nodes } = await open();
    for await (const line of readline.createInterface({ input: process.stdin })) {
        const [what, amount] = line.split(' ');
        for (let i = 0; what === 'send' && i < amount; i += 2)
            await visit(client);
        if (what === 'start')
            setInterval(() => visit(client), PAUSE_MS);
        console.log(JSON.stringify(what === 'count' ? await count(nodes) : report()));
    }
    process.exit();
}

main();

'use strict';
// The Riak client nodiak, unmodified. The arguments are the HTTP ports of two nodes.

const assert = require('node:assert/strict');
const http = require('node:http');
const { promisify } = require('node:util');
const nodiak = require('nodiak');
const { check, run } = require('./cases');

// The connection pool that nodiak depends on fails on current versions of Node, so it gets Node's own.
const [one, two] = process.argv.slice(2).map((port) =>
    Object.assign(nodiak.getClient('http', '127.0.0.1', port), { agent: new http.Agent({ keepAlive: true }) }));
const call = (object, method, ...words) => promisify(object[method]).call(object, ...words);
const carts = (client) => client.bucket('carts').objects;

function union(siblings) {
    siblings[0].data = { items: siblings.flatMap((sibling) => sibling.data.items).sort() };
    return siblings[0];
}

run(async () => {
    await check('nodiak: ping, stats and resources', async () => {
        assert.equal(await call(one, 'ping'), 'OK');
        assert.equal((await call(one, 'stats')).gramme_members, 3);
        assert.equal((await call(one, 'resources')).riak_kv_wm_ping, '/ping');
    });
    await check('nodiak: stores JSON with metadata, and reads it through another node', async () => {
        await call(carts(one).new('ann & bob', { items: ['milk'] }).setMeta('shop', 'north'), 'save');
        const cart = await call(carts(two), 'get', 'ann & bob');
        assert.deepEqual([cart.data, cart.getMeta('shop')], [{ items: ['milk'] }, 'north']);
    });
    await check('nodiak: resolves siblings', async () => {
        await call(carts(two).new('ann & bob', { items: ['eggs'] }), 'save');
        const merged = await call(carts(one), 'get', 'ann & bob', union);
        assert.equal(merged.siblings.length, 2);
        await call(merged, 'save');
        const cart = await call(carts(two), 'get', 'ann & bob');
        assert.deepEqual([cart.data, cart.siblings], [{ items: ['eggs', 'milk'] }, undefined]);
    });
    await check('nodiak: lets the server make a key, and lists keys and buckets', async () => {
        const made = await call(carts(one).new(null, { items: [] }), 'save');
        assert.deepEqual((await call(carts(two), 'all')).map((cart) => cart.key).sort(), ['ann & bob', made.key].sort());
        assert.ok((await call(two._bucket, 'list')).includes('carts'));
    });
    await check('nodiak: reads and sets bucket properties', async () => {
        const cache = one.bucket('cache');
        cache.props = { ...(await call(cache, 'getProps')), allow_mult: false };
        await call(cache, 'saveProps');
        assert.equal((await call(one.bucket('cache'), 'getProps')).allow_mult, false);
    });
    await check('nodiak: deletes', async () => {
        await call(await call(carts(one), 'get', 'ann & bob'), 'delete');
        assert.equal(await call(carts(two), 'exists', 'ann & bob'), false);
        await assert.rejects(call(carts(two), 'get', 'ann & bob'), { status_code: 404 });
    });
});

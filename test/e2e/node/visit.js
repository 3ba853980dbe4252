// One visit (see ../applications/run): visit.js PORT NUMBER. Databases 12 and 13.
const { once } = require("node:events");
const fs = require("node:fs");
const express = require("express");
const session = require("express-session");
const { rateLimit } = require("express-rate-limit");
const { RedisStore: Hits } = require("rate-limit-redis");
const { RateLimiterRedis } = require("rate-limiter-flexible");
const { createKeyv } = require("@keyv/redis");
const { createClient } = require("redis");
const IORedis = require("ioredis");

const url = `redis://127.0.0.1:${process.argv[2]}`;
const visit = Number(process.argv[3]);

async function withExpress() {
  const { RedisStore: Sessions } = await import("connect-redis"); // It has no CommonJS entry point.
  const client = await createClient({ url: `${url}/12` }).connect();
  const hits = new Hits({ sendCommand: (...words) => client.sendCommand(words) });
  const app = express();
  app.get("/limited", rateLimit({ store: hits, limit: 3, windowMs: 3600000, message: "no" }), (_, to) => to.send("yes"));
  app.use(session({ store: new Sessions({ client }), secret: "x", resave: false, saveUninitialized: false }));
  app.get("/", (from, to) => to.json((from.session.visits = (from.session.visits ?? 0) + 1)));
  const server = app.listen(0, "127.0.0.1");
  await once(server, "listening");
  const site = `http://127.0.0.1:${server.address().port}`;
  const home = await fetch(site, { headers: visit > 1 ? { cookie: fs.readFileSync("express", "utf8") } : {} });
  if (visit === 1) fs.writeFileSync("express", home.headers.get("set-cookie").split(";")[0]);
  console.log(`connect-redis logs in: ${await home.text()}`);
  console.log(`rate-limit-redis limits: ${await (await fetch(`${site}/limited`)).text()}`);
}

async function withOthers() {
  const limiter = new RateLimiterRedis({ storeClient: new IORedis(`${url}/12`), points: 3, duration: 3600 });
  const said = await limiter.consume("ann").then(() => "yes", (why) => (why instanceof Error ? why : "no"));
  console.log(`rate-limiter-flexible limits: ${(await limiter.get("ann")).consumedPoints === visit && said}`);
  const pages = createKeyv(`${url}/13`);
  if (visit === 4) await pages.clear();
  if (!(await pages.has("page"))) await pages.setMany([{ key: "page", value: visit, ttl: 3600000 }]);
  console.log(`Keyv caches: ${await pages.get("page")}`);
}

withExpress().then(withOthers).then(() => process.exit(0));

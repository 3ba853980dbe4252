// A client with a CA and a user: tls.js LIBRARY ADDRESS CA USER PASSWORD KEY VALUE.
// Prints what it reads back, or the error.
const [library, address, file, user, password, key, value] = process.argv.slice(2);
const url = `rediss://${user}:${password}@${address}`;
const ca = require("fs").readFileSync(file);
const end = (said) => {
  console.log(String(said));
  process.exit();
};

const client = library === "ioredis"
  ? new (require("ioredis"))(url, { tls: { ca }, lazyConnect: true })
  : require("redis").createClient({ url, socket: { tls: true, ca }, RESP: 3 });
client.on("error", end);
client.connect().then(() => client.set(key, value)).then(() => client.get(key)).then(end, end);

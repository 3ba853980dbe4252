// The web console. It reads the admin routes under /v1 once per second.
//
// Text from the cluster reaches the page only as text nodes, never as markup. The rows of the nodes are
// updated in place, so that a refresh does not move the keyboard focus.
"use strict";

const REFRESH_MS = 1000, TIMEOUT_MS = 30000, SAMPLES = 60, SPOKES = 64, VERSIONS_SHOWN = 20, CHARACTERS_SHOWN = 2000;
// No pure red or green, which stand for a node's state.
const COLORS = ["#3577d4", "#eda12c", "#1fb0a8", "#9a62d8", "#e377ae", "#8c6d4f", "#7cc4ee", "#a3ad3a"];
const byId = id => document.getElementById(id);

const state = {
  ring: null,       // of /v1/ring
  partitions: null, // of /v1/ring/partitions
  members: [],
  demo: null,       // its nodes, if this is a demo
  acting: false,    // a demo action is running
  marked: null,     // the partition of the inspected key
  inspections: 0,
};

// ---- elements and formats ----------------------------------------------------------------------

function fill(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, value);
  node.append(...children);
  return node;
}
const html = (tag, attributes = {}, ...children) => fill(document.createElement(tag), attributes, children);
const svg = (tag, attributes = {}, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
const note = text => html("p", {class: "note"}, text);

// A screen reader announces every change of a live region, so an equal text is not set again.
function setText(node, text) {
  if (node.textContent !== text) node.textContent = text;
}

function colorOf(name) {
  const index = state.members.findIndex(member => member.name === name);
  return COLORS[index] ?? `hsl(${137.5 * index % 360} 45% 55%)`;
}

function label(name) {
  const swatch = html("span", {class: "swatch"});
  swatch.style.background = colorOf(name);
  return html("strong", {}, swatch, name);
}

const number = value => Math.round(value).toLocaleString("en-US");
const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? "" : "s"}`;
const time = ms => new Date(ms).toISOString().replace("T", " ").replace("Z", " UTC");

function bytes(value) {
  const power = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), 4);
  return `${(value / 1024 ** power).toFixed(power && 1)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

function duration(seconds) {
  return seconds < 120 ? `${seconds} s` : seconds < 7200 ? `${number(seconds / 60)} min` : `${number(seconds / 3600)} h`;
}

// Bytes that are not UTF-8 arrive as {base64}.
function stored(value) {
  const text = typeof value === "string" ? value : `Base64: ${value.base64}`;
  return text.length > CHARACTERS_SHOWN ? `${text.slice(0, CHARACTERS_SHOWN)}… (${number(text.length)} characters)` : text;
}

// ---- requests ----------------------------------------------------------------------------------

// The URL is built without the page's own, because fetch refuses one that contains a password.
async function request(route, body) {
  const response = await fetch(new URL(`v1/${route}`, location.origin + location.pathname), {
    signal: AbortSignal.timeout(TIMEOUT_MS),
    ...(body && {method: "POST", headers: {"Content-Type": "application/json"}, body: JSON.stringify(body)}),
  });
  const text = await response.text();
  if (response.ok) return JSON.parse(text);
  const isJson = response.headers.get("Content-Type") === "application/json";
  throw Object.assign(new Error(isJson ? JSON.parse(text).error : text), {status: response.status});
}

// A route that this user may not read is asked once, because each denial is written to the audit log.
const denied = new Map();
async function poll(route) {
  if (denied.has(route)) return denied.get(route);
  try {
    return await request(route);
  } catch (error) {
    if (error.status === 401 || error.status === 403) denied.set(route, error);
    return error;
  }
}

// ---- the ring ----------------------------------------------------------------------------------

function point(turn, radius) {
  const angle = 2 * Math.PI * turn;
  return `${(radius * Math.sin(angle)).toFixed(1)} ${(-radius * Math.cos(angle)).toFixed(1)}`;
}

function drawSpoke(spoke, spokes, up) {
  const {owners, members} = state.partitions, stride = owners.length / spokes;
  // The offset varies, because ownership repeats with a period that may divide the stride.
  const partition = Math.floor(spoke * stride) + spoke % Math.floor(stride);
  const names = owners[partition].map(index => members[index]), band = Math.min(16, 56 / names.length);
  const from = (spoke + 0.08) / spokes, to = (spoke + 0.92) / spokes;
  return svg("g", {}, svg("title", {}, `Partition ${partition}: ${names.join(", ")}`), ...names.map((name, rank) => {
    const outer = 116 - rank * band, inner = outer - band + 1.5;
    return svg("path", {
      d: `M${point(from, outer)}L${point(to, outer)}L${point(to, inner)}L${point(from, inner)}Z`,
      fill: colorOf(name), class: up.has(name) ? "" : "unreachable",
    });
  }));
}

let drawn = "";
function drawRing() {
  if (!state.partitions) return;
  const {owners, members, version} = state.partitions, spokes = Math.min(SPOKES, owners.length);
  const up = new Set(state.members.filter(member => member.seen === "up").map(member => member.name));
  const signature = JSON.stringify([version, [...up], state.members.length, state.marked]);
  if (signature === drawn) return;
  drawn = signature;
  const lacking = owners.filter(list => list.some(index => !up.has(members[index]))).length;
  const parts = Array.from({length: spokes}, (_, spoke) => drawSpoke(spoke, spokes, up));
  if (state.marked !== null) {
    const turn = (state.marked + 0.5) / owners.length;
    parts.push(svg("path", {class: "marker", d: `M${point(turn, 118)}L${point(turn - 0.008, 129)}L${point(turn + 0.008, 129)}Z`}));
  }
  byId("ring").replaceChildren(...parts, svg("text", {class: "count", y: 4}, `${up.size}/${state.members.length}`),
    svg("text", {y: 22}, "nodes reachable"));
  setText(byId("ring-note"), `Partitions with an unreachable owner: ${number(lacking)} of ${number(owners.length)}. ` +
    `The ${spokes} spokes are sample partitions, with the first owner outermost.`);
}

// ---- the nodes ---------------------------------------------------------------------------------

function makeChart(title) {
  const text = html("span"), line = svg("path"), samples = [];
  const element = html("div", {}, html("span", {class: "note"}, `${title} `), text,
    svg("svg", {viewBox: `0 0 ${SAMPLES - 1} 20`, preserveAspectRatio: "none", "aria-hidden": "true"}, line));
  // A sample of null leaves a gap.
  function add(value, format, color) {
    samples.push(value);
    samples.splice(0, samples.length - SAMPLES);
    const top = Math.max(...samples) || 1, first = SAMPLES - samples.length;
    text.textContent = value === null ? "–" : format(value);
    line.setAttribute("stroke", color);
    line.setAttribute("d", samples.map((sample, at) => sample === null ? "" :
      `${at === 0 || samples[at - 1] === null ? "M" : "L"}${first + at} ${(19 - 18 * sample / top).toFixed(1)}`).join(""));
  }
  return {element, add};
}

function makeRow(name) {
  const row = {
    about: html("div"), rate: makeChart("Requests/s"), p99: makeChart("p99"),
    power: html("button", {type: "button", class: "power"}),
    isolate: html("button", {type: "button", class: "isolate", "aria-label": `Partition ${name} from the other nodes`}, "Partition"),
  };
  row.actions = html("div", {class: "actions"}, row.power, row.isolate);
  row.element = html("li", {"data-node": name}, row.about, row.rate.element, row.p99.element, row.actions);
  row.power.onclick = () => act(row.power, isRunning(name) ? "kill" : "start", name);
  row.isolate.onclick = () => act(row.isolate, "split",
    `${name}|${state.demo.map(node => node.name).filter(other => other !== name).join(",")}`);
  return row;
}

const demoNode = name => state.demo?.find(node => node.name === name);
const isRunning = name => demoNode(name)?.state !== "down";

const reporters = (field, name) => state.members.filter(other => other[field]?.includes(name)).map(other => other.name).join(", ");

function healthOf(member) {
  if (member.seen !== "up") return ["bad", (demoNode(member.name)?.state ?? member.status) === "down" ? "down" : "unreachable"];
  if (member.error) return ["warn", member.error];
  if (member.asked !== "up") return ["warn", member.asked];
  if (member.store !== "ok") return ["bad", `store: ${member.store}`];
  if (reporters("slow_disks", member.name)) return ["warn", "slow disk"];
  if (reporters("slow_links", member.name)) return ["warn", `slow link to ${reporters("slow_links", member.name)}`];
  const unlinked = (member.broken_links ?? []).filter(name => state.members.some(other => other.name === name && other.status === "alive"));
  if (unlinked.length > 0) return ["warn", `no link to ${unlinked.join(", ")}`];
  return member.out_of_balance ? ["warn", "up, out of balance"] : ["good", "up"];
}

function lagOf(member) {
  if (member.lag_ms == null && !member.lag_unknown_partitions) return null;
  const lag = member.lag_unknown_partitions ? "unknown" : `${(member.lag_ms / 1000).toFixed(member.lag_ms < 10000 ? 1 : 0)}\u00a0s`;
  return `lag\u00a0${lag}${member.lag_waits_for && member.lag_waits_for !== member.name ? `, waits for ${member.lag_waits_for}` : ""}`;
}

function describe(member) {
  const [level, health] = healthOf(member);
  const owned = state.ring?.members.find(other => other.name === member.name)?.partitions;
  const facts = [member.keys != null && count(member.keys, "key"), state.ring && count(owned ?? 0, "partition"), lagOf(member)];
  return [label(member.name), " ", html("span", {class: `state ${level}`}, health), note(facts.filter(Boolean).join(" · "))];
}

const rows = new Map();
function drawNodes(now) {
  for (const [name, row] of rows) {
    if (state.members.some(member => member.name === name)) continue;
    row.element.remove();
    rows.delete(name);
  }
  state.members.forEach((member, index) => {
    if (!rows.has(member.name)) {
      rows.set(member.name, makeRow(member.name));
      byId("nodes").insertBefore(rows.get(member.name).element, byId("nodes").children[index] ?? null);
    }
    const row = rows.get(member.name), total = member.requests_total ?? NaN, color = colorOf(member.name);
    const rate = 1000 * (total - row.total) / (now - row.time);
    Object.assign(row, {total, time: now});
    row.about.replaceChildren(...describe(member));
    row.rate.add(rate >= 0 ? rate : null, number, color);
    row.p99.add(member.p99_us ?? null, us => `${(us / 1000).toFixed(us < 100000 ? 1 : 0)} ms`, color);
  });
}

// ---- the demo ----------------------------------------------------------------------------------

// A button that is unavailable stays focusable.
function drawActions() {
  const offer = (button, available) => button.setAttribute("aria-disabled", String(state.acting || !available));
  byId("heal").hidden = !state.demo;
  offer(byId("heal"), state.demo?.some(node => node.partitioned));
  for (const [name, row] of rows) {
    const verb = isRunning(name) ? "Kill" : "Start", isOwn = name === state.ring?.node;
    row.actions.hidden = !demoNode(name);
    setText(row.power, verb);
    fill(row.power, {"aria-label": `${verb} ${name}`, title: isOwn ? "This node serves the console." : ""}, []);
    offer(row.power, !isOwn);
    offer(row.isolate, isRunning(name) && state.demo?.length > 1);
  }
}

async function act(button, action, nodes) {
  if (button.getAttribute("aria-disabled") === "true") return;
  const done = {kill: `${nodes} was killed.`, start: `${nodes} has started.`,
    split: `${nodes?.split("|")[0]} is partitioned from the other nodes.`, heal: "The network is healed."};
  state.acting = true;
  drawActions();
  setText(byId("demo-result"), "Working…");
  const result = await request("demo", {action, nodes}).then(() => done[action], error => error.message);
  state.demo = (await poll("demo")).nodes ?? state.demo;
  state.acting = false;
  drawActions();
  setText(byId("demo-result"), result);
}

// ---- hints and transfers -----------------------------------------------------------------------

// `lines` turns the report of one node into list items.
function drawReports(id, reports, lines, none) {
  if (reports instanceof Error) return byId(id).replaceChildren(note(reports.message));
  const items = reports.filter(report => !report.error).flatMap(lines);
  const silent = reports.filter(report => report.error).map(report => note(`${report.node}: ${report.error}`));
  byId(id).replaceChildren(items.length ? html("ul", {}, ...items) : html("p", {}, none), ...silent);
}

function hintLines({node, owes}) {
  return owes.map(owed => html("li", {}, label(node), ` holds ${count(owed.hints, "hint")} for `, label(owed.node),
    html("span", {class: "note"}, ` ${bytes(owed.bytes)}, oldest ${duration(owed["oldest-seconds"])}`)));
}

// A node reports how many partitions it still has to send, so that total is the most that was seen.
const mostLeaving = new Map();
function transferLines({node, transfers}) {
  const {wanted, gained, leaving} = transfers, left = transfers["seconds-left"];
  mostLeaving.set(node, leaving && Math.max(leaving, mostLeaving.get(node) ?? 0));
  const line = (text, open, total) => html("li", {}, label(node), text,
    html("progress", {max: total, value: total - open, "aria-label": node + text}));
  return [
    wanted && line(` has ${count(wanted, "partition")} to receive${left === null ? "" : `, about ${duration(left)} left`}`,
      wanted, Math.max(wanted + (transfers.received ?? 0), gained)),
    leaving && line(` has ${count(leaving, "partition")} to hand over`, leaving, mostLeaving.get(node)),
  ].filter(Boolean);
}

// Leftover contexts come and go within a second under any write load, so they are not listed.
const BACKLOGS = {first_scrub: "First scrub", behind: "Repair", incoming: "Incoming transfers", outgoing: "Outgoing transfers",
  hints: "Hint delivery", expiry: "Expiry delay", purge: "Flush purge", drop: "Deletion of former partitions"};
function backlogLines({node, transfers}) {
  return (transfers.backlogs ?? []).filter(backlog => backlog.name in BACKLOGS).map(backlog => {
    const {"per-minute": perMinute, "rate-unit": unit, "seconds-left": seconds, "waits-for": blocker} = backlog;
    const left = blocker ? `waits for ${blocker}, which is unreachable` : seconds === null ? "time left unknown" : `about ${duration(seconds)} left`;
    const rate = perMinute < 600 ? `${number(perMinute)} ${unit}/min` : `${number(perMinute / 60)} ${unit}/s`;
    return html("li", {}, label(node), ` ${BACKLOGS[backlog.name]}: ${count(backlog.left, backlog.unit.slice(0, -1))}`,
      html("span", {class: "note"}, ` ${rate}, ${left}`));
  });
}

// ---- the key inspector -------------------------------------------------------------------------

function drawVersion(version, values, everywhere) {
  const value = values.find(sibling => sibling.dot === version.dot)?.value;
  const part = [version.of, version.name !== undefined && stored(version.name),
    version.share !== undefined && `share of ${version.share}`].filter(Boolean).join(" ");
  return html("li", {class: "version"}, html("pre", {}, value !== undefined ? stored(value) : part || "(value not read)"),
    html("p", {class: "note"}, html("code", {}, version.dot)),
    note(`written ${time(version.origin)}${version.expires > 0 ? `, expires ${time(version.expires)}` : ""}`),
    everywhere ? "" : html("p", {class: "note warn"}, "Not on every replica"));
}

function drawReplica(replica, rank, role, values, holders, answered) {
  const versions = replica.siblings, more = versions.length - VERSIONS_SHOWN;
  const body = replica.answer !== "OK" ? html("p", {class: "bad"}, `No answer: ${replica.answer}`) :
    replica.elements !== undefined ? note(`${count(replica.elements, "element")}, digest ${replica.digest}`) :
    versions.length === 0 ? note("No value") :
    html("ul", {}, ...versions.slice(0, VERSIONS_SHOWN).map(version =>
      drawVersion(version, values, holders.get(identity(version)) === answered)));
  return html("li", {"data-node": replica.node},
    html("h3", {}, `${rank + 1}. `, label(replica.node), html("span", {class: "note"}, ` ${role ?? ""}`)),
    body, more > 0 ? note(`and ${number(more)} more`) : "");
}

const identity = version => JSON.stringify([version.dot, version.of, version.name, version.touch]);

function drawValues(read) {
  if (read instanceof Error) return [html("p", {class: "bad"}, `The key could not be read: ${read.message}`)];
  const items = read.siblings ?? read.fields ?? read.members ?? read.elements, more = items.length - VERSIONS_SHOWN;
  const title = read.type ? `A ${read.type === "zset" ? "sorted set" : read.type} with ${count(items.length, read.fields ? "field" : read.members ? "member" : "element")}` :
    items.length > 1 ? `A read returns ${items.length} siblings` : items.length ? "A read returns one value" : "A read finds no value";
  const about = item => item.field !== undefined ? stored(item.field) : item.score !== undefined ? `score ${item.score}` :
    (item.headers ?? []).map((word, at) => stored(word) + (at % 2 ? "; " : ": ")).join("").slice(0, -2);
  return [html("h3", {}, title), html("ul", {}, ...items.slice(0, VERSIONS_SHOWN).map(item =>
    html("li", {}, note(about(item)), html("pre", {}, stored(item.value ?? item.member ?? item))))), more > 0 ? note(`and ${number(more)} more`) : ""];
}

// The replicas are queried before the key is read, because a read repairs them.
async function inspect() {
  const query = new URLSearchParams({bucket: byId("bucket").value, key: byId("key").value}), turn = ++state.inspections;
  let where, replicas = [], read, summary;
  try {
    [where, replicas] = await Promise.all([request(`key/where?${query}`), request(`key/explain?${query}`)]);
    read = replicas.some(replica => replica.elements !== undefined) ? new Error("it is too large to show; use a scan") :
      await request(`key/siblings?${query}`).catch(error => error);
  } catch (error) {
    summary = error.message;
  }
  if (turn !== state.inspections) return;
  const answered = replicas.filter(replica => replica.answer === "OK"), holders = new Map();
  for (const replica of answered)
    for (const id of new Set(replica.siblings.map(identity))) holders.set(id, (holders.get(id) ?? 0) + 1);
  const agree = [...holders.values()].every(holding => holding === answered.length) &&
    new Set(answered.map(replica => replica.digest)).size < 2;
  summary ??= `Slot ${where.slot}, partition ${where.partition}. ${answered.length} of ${count(replicas.length, "replica")} answered` +
    (answered.length < 2 ? "." : agree ? ", and they agree." : ", and they differ.");
  byId("replicas").replaceChildren(...replicas.map((replica, rank) => drawReplica(replica, rank,
    where.nodes.find(owner => owner.node === replica.node)?.role, read.siblings ?? [], holders, answered.length)));
  byId("values").replaceChildren(...(read ? drawValues(read) : []));
  setText(byId("key-summary"), summary);
  state.marked = where?.partition ?? null;
  drawRing();
}

// ---- refreshing --------------------------------------------------------------------------------

async function refreshRing(ring) {
  if (ring instanceof Error) return setText(byId("ring-note"), ring.message);
  state.ring = ring;
  document.title = `Gramme: ${ring.node}`;
  setText(byId("summary"), `As seen by ${ring.node} · replication factor ${ring.n} · ring version ${ring.version}`);
  if (state.partitions?.version === ring.version) return;
  const partitions = await poll("ring/partitions");
  if (partitions instanceof Error) setText(byId("ring-note"), partitions.message);
  else state.partitions = partitions;
}

let asksDemo = true;
async function refresh() {
  const [[members, now], ring, hints, transfers, demo] = await Promise.all([
    poll("members").then(answer => [answer, performance.now()]), poll("ring"), poll("hints"), poll("transfers"),
    asksDemo && !state.acting ? poll("demo") : {}]);
  const failed = members instanceof Error;
  document.querySelector("main").classList.toggle("stale", failed);
  setText(byId("problem"), !failed ? "" : members.status ? `The members cannot be listed: ${members.message}` :
    "The node that serves this console does not answer. The figures below are out of date.");
  if (failed) return;
  asksDemo &&= demo.demo !== false;
  state.members = members;
  state.demo = demo.nodes ?? state.demo;
  await refreshRing(ring);
  drawRing();
  drawNodes(now);
  drawActions();
  drawReports("hints", hints, hintLines, "No pending hints.");
  drawReports("transfers", transfers, transferLines, "No transfers in progress.");
  drawReports("backlogs", transfers, backlogLines, "No backlogs reported.");
}

async function refreshForever() {
  try {
    if (!document.hidden) await refresh();
  } finally {
    setTimeout(refreshForever, REFRESH_MS);
  }
}

function setDark(dark) {
  document.documentElement.classList.toggle("dark", dark);
  setText(byId("theme"), dark ? "Light theme" : "Dark theme");
}

const prefersDark = matchMedia("(prefers-color-scheme: dark)");
prefersDark.onchange = () => setDark(prefersDark.matches);
setDark(prefersDark.matches);
byId("theme").onclick = () => setDark(!document.documentElement.classList.contains("dark"));
byId("heal").onclick = () => act(byId("heal"), "heal");
byId("inspector").onsubmit = event => {
  event.preventDefault();
  inspect();
};
refreshForever();

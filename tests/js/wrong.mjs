// Wrong programs for each challenge, and words from the reason for their failure. Like a solution, each replaces the
// part above "The rest", unless it reads the standard input itself. Some have options in place of the challenge's.
import { changed } from "./judge.mjs";
import { gossip, solutions, survivor } from "./solutions.mjs";

const on = (handlers) => `const on = {\n  init: () => ({ type: "init_ok" }),\n  ${handlers}\n};\n`;

/** Returns a program in which a handler only gets the requests for which `when` is false. */
const unless = (program, type, when, reply) => `${program}{
  const handle = on.${type};
  on.${type} = (body, from) => (from[0] === "c" && (${when}) ? ${reply} : handle(body, from));
}
`;
const MUST_ANSWER = "although no fault prevents it";
const refuses = (name, type, when = "true") => [
  unless(solutions[name], type, when, '{ type: "error", code: 11 }'),
  new RegExp(`gets only an error, ${MUST_ANSWER}`),
];
const ignores = (name, type, when = "true") => [
  unless(solutions[name], type, when, "undefined"),
  new RegExp(`gets no reply, ${MUST_ANSWER}`),
];
const AT_LAST = "me === servers.at(-1)";
/** Returns the logs with a poll that returns only this part of `msgs[key]`. */
const polls = (part) => changed(solutions.kafka, /msgs\[key\]\.push.*/, `$&\n      msgs[key] = ${part};`);
const reads = (part) => changed(solutions.broadcast, "[...values]", part);

export const wrong = {
  echo: {
    "refuses each request": refuses("echo", "echo"),
    "repeats the first text": [
      `let first;\n${on('echo: ({ echo }) => ({ type: "echo_ok", echo: (first ??= echo) }),')}`,
      /Please echo/,
    ],
    "answers nothing, while clients wait too short": [
      ignores("echo", "echo")[0],
      /gets no reply/,
      "workload=echo replicas=1 faults=none latency-max=500ms",
    ],
    "changes the case": [
      changed(solutions.echo, 'echo_ok", echo }', 'echo_ok", echo: echo.toLowerCase() }'),
      /please echo/,
    ],
    "prints text among the messages": [
      `console.log("ready");\n${solutions.echo}`,
      /the text `ready` on the standard output is no message/,
    ],
  },
  ids: {
    "refuses at one server": [refuses("ids", "generate", AT_LAST)[0], /gets only an error/],
    "refuses at one server, without faults": [
      ...refuses("ids", "generate", AT_LAST),
      "workload=unique-ids faults=none",
    ],
    "returns no ID": [on('generate: () => ({ type: "generate_ok", id: null }),'), /got the ID/],
    "returns the msg_id": [on('generate: ({ msg_id }) => ({ type: "generate_ok", id: me + msg_id }),'), /got the ID/],
    "asks a single server": [
      `let count = 0;\n${on(`generate(body, from) {
    if (me === servers[0]) return { type: "generate_ok", id: ++count };
    send(servers[0], { type: "ask", from, id: body.msg_id });
  },
  ask: ({ from, id }, by) => send(by, { type: "tell", from, id, found: ++count }),
  tell: ({ from, id, found }) => send(from, { type: "generate_ok", id: found, in_reply_to: id }),`)}`,
      /must answer even if it can't reach the others/,
    ],
    "draws from 100,000 numbers": [
      on('generate: () => ({ type: "generate_ok", id: Math.floor(Math.random() * 1e5) }),'),
      /got the ID \d+/,
    ],
    "uses the server and the millisecond": [
      on('generate: () => ({ type: "generate_ok", id: me + "-" + Date.now() }),'),
      /got the ID n\d-\d+/,
    ],
  },
  broadcast: {
    "returns nothing": [reads("[]"), /lacks/],
    "returns only the first value": [reads("[...values].slice(0, 1)"), /lacks/],
    "returns only the last 100 values": [reads("[...values].slice(-100)"), /lacks/],
    "ignores reads at one server": ignores("broadcast", "read", AT_LAST),
    "refuses values at one server": refuses("broadcast", "broadcast", AT_LAST),
    "keeps only the last element of a set": [
      `let last = [];\n${on(`add: ({ element }) => ((last = [element]), { type: "add_ok" }),
  read: () => ({ type: "read_ok", value: last }),`)}`,
      /lacks/,
      "workload=g-set replicas=1 faults=none",
    ],
    "replies with the fields of the request": [
      changed(solutions.broadcast, '{ type: "broadcast_ok" }', '{ type: "broadcast_ok", message }'),
      /must not have the field `message`/,
    ],
    "returns duplicates": [
      changed(solutions.broadcast, "new Set()", "[]").replace("values.add(message)", "values.push(message, message)"),
      /twice/,
    ],
    "forwards without an end": [
      changed(
        solutions.broadcast,
        "void values.add(message)",
        '{ values.add(message); send(me === "n0" ? "n1" : "n0", { type: "add", message }); }',
      ),
      /forwarded|more than 1000 messages/,
    ],
    "sends all values only every 11 seconds": [changed(gossip, "5000", "11000"), /lacks/],
  },
  lossy: {
    "gives up after 5 seconds": [
      changed(solutions.lossy, "missing.add(to + message);", "$& setTimeout(() => clearInterval(repeat), 5000);"),
      /lacks/,
    ],
  },
  frugal: {
    "tells only the next server": [
      changed(solutions.frugal, "to !== me", "to === servers[servers.indexOf(me) + 1]"),
      /lacks/,
    ],
    "tells each server three times": [
      changed(solutions.frugal, "of servers", "of [...servers, ...servers, ...servers]"),
      /8 are allowed/,
    ],
  },
  counter: {
    "always returns 0": [changed(solutions.counter, "all + sum", "0"), /although the sum is/],
    "ignores reads at one server": ignores("counter", "read", AT_LAST),
    "ignores great additions": ignores("counter", "add", "body.delta === 7"),
    "refuses to subtract": [...refuses("counter", "add", "body.delta < 0"), "workload=pn-counter"],
    "confirms subtractions without doing them": [
      unless(solutions.counter, "add", "body.delta < 0", '{ type: "add_ok" }'),
      /although the sum is/,
      "workload=pn-counter",
    ],
    "counts a repeated addition twice": [
      `let sum = 0;\n${on(`add({ delta }) {
    sum += delta;
    for (const to of servers) if (to !== me) ask(to, { type: "more", delta });
    return { type: "add_ok" };
  },
  more: ({ delta }) => ((sum += delta), { type: "more_ok" }),
  read: () => ({ type: "read_ok", value: sum }),`)}`,
      /although the sum is/,
    ],
    "takes a cas that changes nothing in seq-kv for a fresh read": [
      `async function change(delta) {
  for (;;) {
    const { value = 0 } = await ask("seq-kv", { type: "read", key: "sum" });
    const { type } = await ask("seq-kv", { type: "cas", key: "sum", from: value, to: value + delta, create_if_not_exists: true });
    if (type === "cas_ok") return value;
  }
}
${on(`add: async ({ delta }) => (await change(delta), { type: "add_ok" }),
  read: async () => ({ type: "read_ok", value: await change(0) }),`)}`,
      /although the sum is/,
    ],
  },
  crash: { "keeps the sums in memory": [solutions.counter, /although the sum is/] },
  kafka: {
    "returns nothing": [polls("[]"), /lacks/],
    "returns only the first message of a log": [polls("msgs[key].filter(([at]) => at < 1)"), /lacks/],
    "returns only the first ten messages of a log": [polls("msgs[key].filter(([at]) => at < 10)"), /lacks/],
    "returns only the last message": [polls("msgs[key].slice(-1)"), /skips/],
    "returns all but the last message": [polls("msgs[key].slice(0, -1)"), /lacks/],
    "returns messages only from offset 0": [polls("from ? [] : msgs[key]"), /lacks/],
    "gives each message the same offset": [changed(solutions.kafka, '"send_ok", offset', "$&: 0"), /offset of its own/],
    "has only one of the logs": refuses("kafka", "send", 'body.key === "2"'),
    "refuses polls from later offsets": refuses("kafka", "poll", "Object.values(body.offsets)[0] > 0"),
    "refuses commits": refuses("kafka", "commit_offsets"),
    "ignores commits": ignores("kafka", "commit_offsets"),
    "ignores questions for committed offsets": ignores("kafka", "list_committed_offsets"),
    "keeps only the first commit": [
      changed(
        solutions.kafka,
        'type: "write", key, value',
        'type: "cas", key, from: null, to: value, create_if_not_exists: true',
      ),
      /lacks the committed offset/,
    ],
    "ignores the offset of a poll": [changed(solutions.kafka, "= [from]", "= [0]"), /Offsets must grow/],
    "forgets committed offsets": [
      changed(solutions.kafka, "offsets[key] = await get(key)", "offsets[key] = 0"),
      /lacks the committed offset/,
    ],
    "has one log for all names": [
      solutions.kafka.replaceAll('key + " " + offset', '"log " + offset'),
      /which no client had sent/,
    ],
  },
  transactions: {
    "aborts all but single operations": refuses("transactions", "txn", "body.txn.length > 1"),
    "aborts if a key is written twice": refuses(
      "transactions",
      "txn",
      '[1, 2].some((key) => body.txn.filter((op) => op[0] === "w" && op[1] === key).length > 1)',
    ),
    "stores nothing": [solutions.transactions.replaceAll("Object.assign(stored, writes)", "0"), /lacks/],
    "passes nothing on": [changed(solutions.transactions, "of servers", "of []"), /lacks/],
    "never replaces a value": [
      solutions.transactions.replaceAll("Object.assign(stored, writes)", "(stored = { ...writes, ...stored })"),
      /lacks/,
    ],
  },
  lists: {
    "aborts all that read and append": refuses("lists", "txn", "new Set(body.txn.map(([kind]) => kind)).size > 1"),
    "aborts all with two keys": refuses("lists", "txn", "new Set(body.txn.map(([, key]) => key)).size > 1"),
    "answers at one server": refuses("lists", "txn", "me !== servers[0]"),
    "returns empty lists": [changed(solutions.lists, "to[key] ?? null", "null"), /lacks|own|isolated/],
    "confirms although its cas has failed": [
      changed(solutions.lists, 'type === "cas_ok"', "true"),
      /lacks|cycle|update|order/,
    ],
  },
  store: {
    "refuses reads at one server": refuses("store", "read", AT_LAST),
    "refuses writes at one server": refuses("store", "write", AT_LAST),
    "has only one key": refuses("store", "write", "body.key !== 1"),
    "ignores each cas": ignores("store", "cas"),
    "refuses each cas at one server": [refuses("store", "cas", AT_LAST)[0], /is refused, although the key has/],
    "never finds a value": [changed(solutions.store, "stored.get(key) ?? null", "null"), /linearizab/],
    "ignores keys": [solutions.store.replaceAll(/stored\.(get|set)\(key/g, "stored.$1(0"), /linearizab/],
    "refuses each cas": [
      changed(solutions.store, "stored.get(key) !== from", "true"),
      /is refused, although the key has this value/,
    ],
    "doesn't compare in a cas": [changed(solutions.store, "stored.get(key) !== from", "false"), /linearizab/],
  },
  majority: {
    "needs all servers": [
      changed(survivor, "count = servers.length / 2", "count = servers.length - 1"),
      /The others must answer without it/,
    ],
    "reads from one server": [
      changed(survivor, 'const { value, version } = newest(await ask({ type: "get", key }', "$&, [me], 0"),
      /linearizab/,
    ],
  },
  survivor: {
    "recovers nothing after a crash": [
      changed(survivor, /ready = ask[^]*?\n {4}\}\);/, "ready = Promise.resolve();"),
      /linearizab/,
    ],
  },
};

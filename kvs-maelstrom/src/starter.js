// Each server runs this program. A majority stores each write,
// and a read asks a majority. Still, clients sometimes read an
// old value. Can you see why?
const stored = new Map(); // for each key: { value, version }
const waiting = new Map(); // what to do with replies, by msg_id
let me, servers, last = 0;

const send = (dest, body) =>
  console.log(JSON.stringify({ src: me, dest, body }));

/** Asks all servers, and waits until a majority has replied. */
function ask(question) {
  const [msg_id, replies] = [++last, []];
  for (const to of servers) send(to, { ...question, msg_id });
  return new Promise((done) => waiting.set(msg_id, (reply) => {
    if (replies.push(reply) > servers.length / 2) done(replies);
  }));
}

const newest = (replies) =>
  replies.sort((a, b) => b.version - a.version)[0];

const on = {
  init({ node_id, node_ids }) {
    [me, servers] = [node_id, node_ids];
    return { type: "init_ok" };
  },
  async read({ key }) {
    const { value } = newest(await ask({ type: "get", key }));
    return { type: "read_ok", value };
  },
  async write({ key, value }) {
    const { version } = newest(await ask({ type: "get", key }));
    // The fraction keeps two writes from choosing equal versions.
    const next = Math.floor(version) + 1 + Math.random();
    await ask({ type: "set", key, value, version: next });
    return { type: "write_ok" };
  },
  get({ key }) {
    const { value = null, version = 0 } = stored.get(key) ?? {};
    return { type: "get_ok", value, version };
  },
  set({ key, value, version }) {
    const known = stored.get(key)?.version ?? 0;
    if (version > known) stored.set(key, { value, version });
    return { type: "set_ok" };
  },
};

const { createInterface } = require("readline");
const lines = createInterface({ input: process.stdin });
lines.on("line", async (line) => {
  const { src, body } = JSON.parse(line);
  const resume = waiting.get(body.in_reply_to);
  if (resume) return resume(body);
  const reply = await on[body.type](body);
  send(src, { ...reply, in_reply_to: body.msg_id });
});

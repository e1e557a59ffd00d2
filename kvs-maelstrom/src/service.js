// Maelstrom's services for users' programs, with one server for all. The field `dest` of a message names the service.

// The last write of each key. The page shows variables that are declared at the beginning of a line.
const contents = new Map();

{
  const luck = (count) => Math.floor(Math.random() * count);
  const error = (code, text) => ({ type: "error", code, text });
  const isSame = (one, other) => JSON.stringify(one) === JSON.stringify(other);
  const valueIn = (state, key) => state.get(JSON.stringify(key))?.value;

  /** Returns the reply to a request in this state, and the entry to store if there is one. Changes nothing. */
  function execute(state, { type, key, value, from, to, create_if_not_exists }) {
    const found = valueIn(state, key);
    if (type === "write") return [{ type: "write_ok" }, { key, value }];
    if (type !== "read" && type !== "cas") return [error(10, `there is no ${type}`)];
    if (found === undefined && !(type === "cas" && create_if_not_exists)) return [error(20, "key does not exist")];
    if (type === "read") return [{ type: "read_ok", value: found }];
    if (found === undefined || isSame(found, from)) return [{ type: "cas_ok" }, { key, value: to }];
    return [error(22, `expected ${JSON.stringify(from)}, but had ${JSON.stringify(found)}`)];
  }

  /** The service that was written first. The page shows its keys without its name. */
  let first;

  /** Executes a request, and changes the state. */
  function change(state, service, body) {
    const [reply, entry] = execute(state, body);
    if (!entry) return reply;
    const { key, value } = entry;
    state.set(JSON.stringify(key), { value, at: Date.now() });
    const name = typeof key === "string" ? key : JSON.stringify(key);
    contents.set(service === (first ??= service) ? name : `${name} in ${service}`, { value });
    return reply;
  }

  const linear = new Map();
  const replicas = [new Map(), new Map(), new Map()];
  let timestamp = 0;
  /** The last states of seq-kv, how many came before them, and the newest one that each server has seen. */
  const sequential = { states: [new Map()], gone: 0, seen: {} };
  const STATES_MAX = 32;

  const services = {
    "lin-kv": (body) => change(linear, "lin-kv", body),
    // As in Maelstrom, any request that changes nothing in an old state may see that one: also a write or a cas.
    "seq-kv"(body, server) {
      const { states, gone, seen } = sequential;
      const [oldest, newest] = [Math.max(seen[server] ?? 0, gone), gone + states.length - 1];
      seen[server] = oldest + luck(newest - oldest + 1);
      const old = states[seen[server] - gone];
      const [reply, entry] = execute(old, body);
      if (!entry || isSame(entry.value, valueIn(old, entry.key))) return reply;
      seen[server] = newest + 1;
      states.push(new Map(states.at(-1)));
      if (states.length > STATES_MAX) sequential.gone += states.splice(0, 1).length;
      return change(states.at(-1), "seq-kv", body);
    },
    "lww-kv"(body) {
      const [from, to] = [replicas[luck(replicas.length)], replicas[luck(replicas.length)]];
      for (const [key, entry] of from) if (!(to.get(key)?.at > entry.at)) to.set(key, entry);
      return change(replicas[luck(replicas.length)], "lww-kv", body);
    },
    "lin-tso": ({ type }) => (type === "ts" ? { type: "ts_ok", ts: timestamp++ } : error(10, `there is no ${type}`)),
  };

  require("readline").createInterface({ input: process.stdin }).on("line", (line) => {
    const { src, dest, body } = JSON.parse(line);
    if (!services[dest]) return;
    // The simulator removes `service` from a reply to a server. A client gets a reply if a server forwards its request.
    const service = src.startsWith("c") ? undefined : dest;
    const reply = { ...services[dest](body, src), in_reply_to: body.msg_id, service };
    console.log(JSON.stringify({ src: dest, dest: src, body: reply }));
  });
}

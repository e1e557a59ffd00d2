// Generates inputs of any size. Equal sizes give equal inputs.
import { readFileSync } from "node:fs";

/** Ten scenes of the book: questions, tasks, figures and two holes. */
const SCENES = [
  "five-stores/majority",
  "five-stores/sharded_replicated",
  "stale_read",
  "quorums/two_quorums",
  "paxos/first_booking",
  "time/slow_clock",
  "transactions/half_a_trip",
  "load/almost_full",
  "raft/long_log",
  "one_server/old_ids",
];

/** Returns a function that draws a whole number below its argument, by the generator of Park and Miller. */
function randomNumbers() {
  let state = 20_270_108;
  return (bound) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % bound;
  };
}

/**
 * Returns a linearizable history of five clients and one key, in JSON lines. `writes` has the functions that they
 * choose from. The outcome of one write in 50 is unknown, and half of those have no effect.
 */
export function history(operations, writes) {
  const below = randomNumbers();
  const clients = [0, 1, 2, 3, 4].map((process) => ({ process }));
  const events = [];
  let text = "";
  let started = 0;
  while (started < operations || clients.some((client) => client.call)) {
    const client = clients[below(clients.length)];
    const { call, process } = client;
    if (!call && started < operations) {
      started += 1;
      const write = { f: writes[below(writes.length)], value: `${started};` };
      client.call = { process, key: "k", ...(below(2) === 0 ? write : { f: "get" }) };
      events.push({ ...client.call, type: "invoke" });
    } else if (call && !call.type) {
      call.type = call.f !== "get" && below(50) === 0 ? "info" : "ok";
      const isLost = call.type === "info" && below(2) === 0;
      if (call.f === "get") call.value = text;
      else if (!isLost) text = call.f === "put" ? call.value : text + call.value;
    } else if (call) {
      events.push(call);
      client.call = undefined;
      if (call.type === "info") client.process += clients.length;
    }
  }
  return jsonLines(events);
}

/** Returns a serial history of transactions, each of which reads one short list and appends to another. */
export function transactions(count) {
  const below = randomNumbers();
  const lists = new Map();
  const events = [];
  for (let number = 0; number < count; number++) {
    const drawKey = () => 10 * Math.floor(number / 100) + below(10);
    const read = drawKey();
    const written = drawKey();
    const call = { process: number % 5, f: "txn" };
    const append = ["append", written, number];
    events.push({ ...call, type: "invoke", value: [["r", read, null], append] });
    events.push({ ...call, type: "ok", value: [["r", read, lists.get(read) ?? []], append] });
    lists.set(written, [...(lists.get(written) ?? []), number]);
  }
  return jsonLines(events);
}

const jsonLines = (events) => events.map((event) => JSON.stringify(event) + "\n").join("");

/** Returns a schedule in which two clients take turns. With `hasCaptions`, a caption comes before each write. */
export function requests(store, count, hasCaptions = false) {
  const lines = [`zoo ${store}`];
  for (let number = 1; number <= count / 2; number++) {
    if (hasCaptions) lines.push(`say "Alice writes ${number}."`);
    lines.push(`Alice: put k${number % 5}=${number} expect ok`, `Bob: get k${number % 5} expect ${number}`);
  }
  return lines.join("\n") + "\n";
}

function sceneOfBook(name) {
  return readFileSync(new URL(`../../book/src/scenes/${name}.kvs`, import.meta.url), "utf8");
}

/** Returns a chapter with this many scenes of the book. */
export function chapter(count) {
  const blocks = Array.from({ length: count }, (_, number) => {
    // Each gets its own title, because no two scenes with a hole may share one.
    const scene = sceneOfBook(SCENES[number % SCENES.length]).replace(/^title "/m, `title "${number}. `);
    return "```kvs\n" + scene + "```\n";
  });
  return `# A chapter\n\n${blocks.join("\nSome text.\n\n")}`;
}

/** Returns a chapter after its author has changed the title of its first scene. */
export const edited = (chapter) => chapter.replace('title "0. ', 'title "First: ');

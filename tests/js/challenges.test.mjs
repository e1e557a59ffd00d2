// The challenges for users' programs: correct programs pass, and wrong ones fail with a run that shows why.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { test } from "node:test";
import { challenge, challenges, glomers } from "../../kvs-web/program/challenges.js";
import { assertPasses, changed, failure, isLong } from "./judge.mjs";
import { majority, right, solutions, survivor } from "./solutions.mjs";
import { wrong } from "./wrong.mjs";

const usual = readFileSync(resolve(import.meta.dirname, "../../kvs-maelstrom/src/starter.js"), "utf8");
const solved = { ...solutions, majority: majority(usual), survivor };

/** Returns the whole program with this beginning, and the options of its challenge. */
function programOf(name, beginning = solved[name]) {
  const { options, start } = challenge(name);
  const rest = beginning.includes("process.stdin") ? "" : start.slice(start.indexOf("\n// The rest "));
  return [
    beginning + rest,
    /(seq|lin)-kv/.test(beginning) && !options.includes("service") ? `${options} service=all` : options,
  ];
}

for (const { name, options, start = usual } of challenges) {
  test(`${name}: the first program fails`, (context) => context.diagnostic(`run ${failure(start, options).seed}`));
  test(`${name}: a solution passes`, () => assertPasses(...programOf(name)));
  for (const [what, [beginning, why, others]] of Object.entries(wrong[name])) {
    test(`${name}: a program fails if it ${what}`, (context) => {
      const [program, own] = programOf(name, beginning);
      const found = failure(program, others ?? own);
      context.diagnostic(`run ${found.seed}`);
      assert.match(found.why, why);
    });
  }
}

for (const [what, [name, beginning, others]] of Object.entries(right)) {
  const [program, options] = programOf(name, beginning);
  test(`${name}: ${what} are right`, () => assertPasses(program, others ?? options, isLong ? 300 : 15));
}

test("the smallest run has the value that is missing, and the fault that lost it", () => {
  const { start, options } = challenge("lossy");
  const { says, schedule } = failure(start, options, true);
  const [, server, value] = /read at (N\d) lacks (\d+)/.exec(says[0]);
  const requests = schedule.split("\n").filter((line) => /^C\d: /.test(line));
  assert.match(requests.join("\n"), new RegExp(`^C\\d: broadcast ${value}.*\nC\\d: read -> ${server}$`), schedule);
  assert.doesNotMatch(schedule, /traffic/);
  assert.match(says.at(-1), new RegExp(`the message “add message=${value}” from N\\d to ${server} was lost`));
});

test("the smallest run keeps the fast links to the services", () => {
  const found = failure(...programOf("kafka", changed(solutions.kafka, "let offset = 0;", "process.exit();")), true);
  assert.match(found.schedule, /^seed \d+\nlinks N0 N1 N2 \| KV /m);
});

test("a partition lasts long enough for a second leader", () => {
  // A server leads once it has had no heartbeat for 4 s.
  const splitBrain = `let heard = Date.now();
setInterval(() => me === "n0" && servers.forEach((to) => send(to, { type: "heartbeat" })), 100);
${solutions.store.replace("me === servers[0]", "$& || Date.now() > heard + 4000").replace("  init:", "  heartbeat: () => void (heard = Date.now()),\n$&")}`;
  // A repeated write would be another mistake.
  const program = changed(programOf("store", splitBrain)[0], "setInterval(sendIt, 200)", "0");
  assert.match(failure(program, "workload=lin-kv").why, /linearizab/);
});

test("a reply without a newline is named", () => {
  const program = `require("readline").createInterface({ input: process.stdin }).on("line", (line) => {
    const { src, dest, body } = JSON.parse(line);
    process.stdout.write(JSON.stringify({ src: dest, dest: src, body: { type: body.type + "_ok", echo: body.echo, in_reply_to: body.msg_id } }));
  });`;
  assert.match(failure(program, "workload=echo").why, /no newline at its end/);
});

test("messages that go back and forth in no time end the run", () => {
  const handler = 'ping: ({ count }) => send(me, { type: "ping", count: count + 1 }),';
  const beginning = changed(solutions.echo, "init: () => (", `${handler}\n  $&on.ping({ count: 0 }), `);
  const [program, options] = programOf("echo", beginning);
  assert.match(failure(program, `${options} latency-min=0ms latency-max=0ms`).why, /more than 1000 messages/);
});

test("a run that needs too many steps ends at its deadline", { skip: !isLong }, () => {
  const [program] = programOf(
    "echo",
    `setInterval(() => {}, 1);\n${changed(solutions.echo, /echo: .*/, "echo() {},")}`,
  );
  assert.match(failure(program, "workload=echo replicas=25 retry-after=60s").why, /the run has not ended after/);
});

test("the challenges of Gossip Glomers can be solved", () => {
  const solvers = { 1: "echo", 2: "ids", 3: "lossy", 4: "counter", 5: "kafka", 6: "transactions" };
  for (const { name, options } of glomers) {
    const services = name.startsWith("5") ? " service=all" : "";
    assertPasses(programOf(solvers[name[0]])[0], options + services, isLong ? 20 : 1);
  }
  assert.equal(challenge("3c").options, challenge("lossy").options);
  assert.equal(challenge("4").options, challenge("counter").options);
  assert.equal(challenge("3"), undefined);
});

test("no two challenges have the same options", () => {
  assert.equal(new Set(challenges.map(({ options }) => options)).size, challenges.length);
});

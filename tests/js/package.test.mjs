// The package as users get it: packed by npm, and installed from its tarball into an empty project.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative, resolve } from "node:path";
import { after, test } from "node:test";

const TYPESCRIPT = "typescript@7.1.2";
const folder = resolve(process.env.KVS_ZOO_PACKAGE ?? "target/package");
const project = mkdtempSync(join(tmpdir(), "kvs-zoo-project-"));
after(() => rmSync(project, { recursive: true }));

/** Runs a command in the project. Returns what it prints; if it fails, all of that is in the error. */
function run(command, ...words) {
  try {
    return execFileSync(command, words, { cwd: project, encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] });
  } catch (error) {
    throw new Error(`${command} ${words.join(" ")}\n${error.stdout}${error.stderr}`);
  }
}

const [{ filename, files }] = JSON.parse(run("npm", "pack", "--json", "--pack-destination", project, folder));
writeFileSync(join(project, "package.json"), '{ "name": "project", "type": "module", "private": true }');
run("npm", "install", "--no-audit", "--no-fund", `./${filename}`, TYPESCRIPT);

test("the tarball has everything that a page needs, and licenses", () => {
  const names = files.map(({ path }) => path);
  for (const name of [
    "README.md",
    "LICENSE-MIT",
    "LICENSE-APACHE",
    "licenses.txt",
    "playground_worker.js",
    "playground_bg.wasm",
    "kvs-zoo.css",
    "stills.json",
    "language.md",
    "options.md",
    "scenes/stale_read.kvs",
    "stores/raft.rs",
    "stores/lattices/cart.rs",
  ]) {
    assert.ok(names.includes(name), `${name} is not in ${names.join(", ")}`);
  }
  // What the element refers to by name.
  const element = readFileSync(join(project, "node_modules/kvs-zoo/kvs-zoo.js"), "utf8");
  for (const [, name] of element.matchAll(/"\.\/([\w.-]+)"/g)) assert.ok(names.includes(name), name);
});

const installed = (name) => join(project, "node_modules/kvs-zoo", name);

/** Returns the files that some HTML refers to. */
const addressesIn = (html) => [...html.matchAll(/ src(?:Set)?="([^"]+)"/g)].map(([, address]) => address);

test("the three steps of the README put a figure into a post", () => {
  const steps = /## A figure in three steps\n.*?\*\*3\..*?\n/s;
  const [ofReadme] = steps.exec(readFileSync(installed("README.md"), "utf8"));
  const reference = readFileSync(resolve(import.meta.dirname, "../../book/src/reference/embedding.md"), "utf8");
  assert.equal(steps.exec(reference)[0], ofReadme);
  const [story, command] = [...ofReadme.matchAll(/```\w+\n(.*?)\n```/gs)].map(([, block]) => block);

  // The folder has nothing but the story: npx takes the package from its file.
  const post = mkdtempSync(join(tmpdir(), "kvs-zoo-post-"));
  after(() => rmSync(post, { recursive: true }));
  writeFileSync(join(post, "story.kvs"), story);
  const packed = command.replace("npx kvs-zoo", `npx --yes ${relative(post, join(project, filename))}`);
  const html = run("sh", "-c", `cd "${post}" && ${packed}`);
  assert.match(html, /^<figure.* alt="A stale read\. [^"]+" \/>\n<\/picture>\n<figcaption>A stale read<\/figcaption>/s);
  assert.deepEqual(addressesIn(html), ["story-narrow.svg", "story.svg"]);
  for (const [name, width] of [
    ["story.svg", 720],
    ["story-narrow.svg", 375],
  ]) {
    assert.match(readFileSync(join(post, name), "utf8"), new RegExp(`^<svg [^>]*width="${width}".*misses Alice`, "s"));
  }
});

test("a live figure gets all files that the element loads", () => {
  mkdirSync(join(project, "live"));
  writeFileSync(join(project, "live/my story.kvs"), "put x=1 expect ok");
  const html = run("npx", "kvs-zoo", "draw", "live/my story.kvs", "--live");
  assert.equal(addressesIn(html).length, 4);
  for (const address of addressesIn(html)) assert.ok(existsSync(join(project, "live", decodeURIComponent(address))));
  const copied = readdirSync(join(project, "live/kvs"));
  for (const script of copied.filter((name) => name.endsWith(".js"))) {
    const named = readFileSync(join(project, "live/kvs", script), "utf8").matchAll(/"(?:\.\/)?([\w-]+\.\w+)"/g);
    for (const [, name] of named) assert.ok(copied.includes(name) || !existsSync(installed(name)), name);
  }
});

test("a story that isn't true gives no picture", () => {
  writeFileSync(join(project, "wrong.kvs"), "put x=1 expect ok\nget y expect 1");
  assert.throws(() => run("npx", "kvs-zoo", "draw", "wrong.kvs"), /wrong\.kvs: .*line 2: expected 1, found none/);
  assert.ok(!existsSync(join(project, "wrong.svg")));
  assert.throws(() => run("sh", "-c", "npx kvs-zoo draw wrong.kvs >wrong.svg"), /writes wrong\.svg itself/);
});

test("the package draws its gallery, also with a store of the book", () => {
  for (const [name, words] of [
    ["fencing", ">Write: 33<"],
    ["raft_figure_8", ">(e) "],
  ]) {
    run("npx", "kvs-zoo", "draw", installed(`gallery/${name}.kvs`));
    assert.ok(readFileSync(installed(`gallery/${name}.svg`), "utf8").includes(words), name);
  }
});

test("a page for a lecture contains the program and its styles", () => {
  writeFileSync(join(project, "talk.html"), '<script type="module" src="kvs/kvs-zoo.js"></script><kvs-zoo></kvs-zoo>');
  run("sh", "-c", "npx kvs-zoo offline talk.html >lecture.html");
  const page = readFileSync(join(project, "lecture.html"), "utf8");
  assert.ok(page.startsWith('<script type="module">') && page.endsWith("</script><kvs-zoo></kvs-zoo>\n"));
  for (const name of ["playground_bg.wasm", "kvs-zoo.css"])
    assert.ok(page.includes(readFileSync(installed(name), "base64")), name);
});

test("an invalid command prints an error and exits with 2", () => {
  for (const [words, why] of [
    [[], /Usage: kvs-zoo draw/],
    [["darw", "story.kvs"], /there is no command "darw"/],
    [["draw"], /draw takes one file/],
    [["draw", "nowhere.kvs"], /there is no file nowhere\.kvs/],
    [["draw", "story.kvs", "--quickly"], /Unknown option '--quickly'/],
    [["offline", "package.json"], /package\.json has no <script>/],
  ]) {
    const options = { cwd: project, encoding: "utf8" };
    const { status, stdout, stderr } = spawnSync(process.execPath, [installed("command.js"), ...words], options);
    assert.deepEqual([status, stdout], [2, ""], words.join(" "));
    assert.match(stderr, why);
  }
});

/** Runs the plugin on a page that has one block in line 10. Returns the nodes of the page. */
async function withPlugin(value, meta = null, script = undefined) {
  const { default: kvsZoo } = await import(installed("remark.js"));
  const block = { type: "code", lang: "kvs", meta, value, position: { start: { line: 10, column: 1 } } };
  const tree = { type: "root", children: [block] };
  await kvsZoo({ staticFolder: join(project, "static"), script })()(tree, { path: join(project, "page.mdx") });
  return tree.children;
}

test("the plugin turns the block of the README into a scene, and loads the element", async () => {
  const steps = /## MDX in three steps\n.*?another line of your file\./s;
  const [ofReadme] = steps.exec(readFileSync(installed("README.md"), "utf8"));
  const reference = readFileSync(resolve(import.meta.dirname, "../../book/src/reference/embedding.md"), "utf8");
  assert.equal(steps.exec(reference)[0], ofReadme);
  const [, schedule] = /```kvs\n(.*?)\n```/s.exec(ofReadme);

  const [scene, loading] = await withPlugin(schedule);
  assert.deepEqual([scene.name, scene.attributes[0].value], ["kvs-zoo", schedule]);
  assert.equal(loading.data.estree.body[0].source.value, "kvs-zoo/load");
  assert.ok(existsSync(join(project, "static/kvs/playground_bg.wasm")));
  const [picture, ...others] = await withPlugin(schedule, "still");
  assert.deepEqual([picture.name, others], ["div", []]);
});

test("without webpack, the plugin writes plain elements and a script tag", async () => {
  const [scene, loading] = await withPlugin("put x=1 expect ok", null, "/docs/kvs/kvs-zoo.js");
  assert.match(scene.value, /^<kvs-zoo schedule="put x=1 expect ok".*<style>.*class="kvs-poster"/s);
  assert.deepEqual(loading, { type: "html", value: '<script type="module" src="/docs/kvs/kvs-zoo.js"></script>' });
});

test("the plugin names the line of a mistake in the page", async () => {
  await assert.rejects(withPlugin("put x=1 expect ok\nget y expect 1"), /page\.mdx:12: expected 1, found none/);
  await assert.rejects(withPlugin("put x=1", "stil"), /page\.mdx:10: .*not `kvs stil`/);
  const wonAtOnce = 'zoo local\nput x=1 expect ok\ntask "Wait."\ngoal Berlin x = 1\ndone "Done."\nrun 1s';
  await assert.rejects(withPlugin(wonAtOnce), /page\.mdx:13: /);
});

test("add-stills.mjs gives a page its picture", () => {
  mkdirSync(join(project, "site"));
  writeFileSync(join(project, "site/post.html"), '<kvs-zoo store="raft"></kvs-zoo>');
  run("node", "node_modules/kvs-zoo/add-stills.mjs", "site");
  assert.match(readFileSync(join(project, "site/post.html"), "utf8"), /<div class="kvs-poster".*<svg/);
});

test("a program for Node.js runs a store", () => {
  writeFileSync(
    join(project, "program.js"),
    `
    import { readFile } from "node:fs/promises";
    import init, { Run } from "kvs-zoo";
    await init({ module_or_path: await readFile(new URL(import.meta.resolve("kvs-zoo/playground_bg.wasm"))) });
    const run = new Run({ store: "replicated", seed: 42 });
    run.input("cut R1 | R2 R3; put x=1 -> R1; run 2s; get x -> R3; run 2s");
    console.log(run.history().map(({ outcome }) => outcome).join());
  `,
  );
  assert.equal(run("node", "program.js"), "ok,none\n");
});

test("the types accept a right program and refuse a wrong one", () => {
  const check = (program) => {
    writeFileSync(join(project, "typed.ts"), program);
    run(
      "npx",
      "tsc",
      "--noEmit",
      "--strict",
      "--target",
      "es2022",
      "--module",
      "nodenext",
      "--lib",
      "es2022,dom,dom.iterable",
      "typed.ts",
    );
  };
  const program = `
    import init, { Run, type Change, type State } from "kvs-zoo";
    import { KvsZoo, playground } from "kvs-zoo/element";
    await init();
    const run = new Run({ store: "raft", seed: 7, autoplay: true });
    run.subscribe((change: Change) => change.happened.forEach(({ words }) => words.trim()));
    const state: State = run.state();
    const names: string[] = state.nodes.map(({ name }) => name);
    const element: KvsZoo | null = document.querySelector("kvs-zoo");
    element?.addEventListener("kvs-zoo:change", ({ detail }) => detail.now.toFixed());
    (await element?.load())?.input("crash " + names[0]);
    new (await playground()).Run().seek(1000);
  `;
  check(program);
  assert.throws(() => check(program.replace("seed: 7", "sead: 7")), /'?sead'? does not exist/);
});

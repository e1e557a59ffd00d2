// The package as users get it: packed by npm, and installed from its tarball into an empty project.
// Installing is slow, so all entry points share this file.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join, relative, resolve } from "node:path";
import { after, describe, test } from "node:test";
import { runInNewContext } from "node:vm";

const TYPESCRIPT = "typescript@7.1.2";
const MARKDOWN_TOOLS = [
  "@mdx-js/mdx@3.2.1",
  "unified@11.0.6",
  "remark-parse@11.0.0",
  "remark-rehype@11.1.2",
  "rehype-stringify@10.0.1",
];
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
run("npm", "install", "--no-audit", "--no-fund", `./${filename}`, TYPESCRIPT, ...MARKDOWN_TOOLS);

const installed = (name) => join(project, "node_modules/kvs-zoo", name);
const read = (...path) => readFileSync(resolve(project, ...path), "utf8");
const write = (path, text) => writeFileSync(join(project, path), text);

/** Returns the first group of each match. */
const captures = (text, pattern) => [...text.matchAll(pattern)].map(([, group]) => group);

const FIGURE_TUTORIAL = /## A figure in three steps\n.*?\*\*3\..*?\n/s;
const MDX_TUTORIAL = /## MDX in three steps\n.*?another line of your file\./s;
const readmeSection = (pattern) => pattern.exec(read(installed("README.md")))[0];

/** A schedule, the script of a run, whose expectation in line 2 fails. */
const WRONG_SCHEDULE = `put x=1 expect ok
get y expect 1`;
/** A scene whose task, in line 3, is solved from the start. */
const SOLVED_TASK = `zoo local
put x=1 expect ok
task "Wait."
goal Berlin x = 1
done "Done."
run 1s`;

describe("the tarball", () => {
  const packed = files.map(({ path }) => path);
  const missingOf = (names) => names.filter((name) => !packed.includes(name));

  test("has all required files", () => {
    const required = [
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
    ];

    assert.deepEqual(missingOf(required), []);
  });

  test("has each file that the element refers to", () => {
    const referenced = captures(read(installed("kvs-zoo.js")), /"\.\/([\w.-]+)"/g);

    assert.notEqual(referenced.length, 0);
    assert.deepEqual(missingOf(referenced), []);
  });

  test("has the same tutorials as the book", () => {
    const reference = read(import.meta.dirname, "../../book/src/reference/embedding.md");

    for (const tutorial of [FIGURE_TUTORIAL, MDX_TUTORIAL])
      assert.equal(readmeSection(tutorial), tutorial.exec(reference)[0]);
  });
});

describe("the command line", () => {
  const addressesIn = (html) => captures(html, / src(?:Set)?="([^"]+)"/g);

  test("draws the figure of the README's tutorial", () => {
    const [story, command] = captures(readmeSection(FIGURE_TUTORIAL), /```\w+\n(.*?)\n```/gs);
    // The folder has nothing but the story: npx takes the package from its tarball.
    const post = mkdtempSync(join(tmpdir(), "kvs-zoo-post-"));
    after(() => rmSync(post, { recursive: true }));
    writeFileSync(join(post, "story.kvs"), story);
    const fromTarball = command.replace("npx kvs-zoo", `npx --yes file:${relative(post, join(project, filename))}`);

    const html = run("sh", "-c", `cd "${post}" && ${fromTarball}`);

    assert.match(
      html,
      /^<figure.* alt="A stale read\. [^"]+" \/>\n<\/picture>\n<figcaption>A stale read<\/figcaption>/s,
    );
    assert.deepEqual(addressesIn(html), ["story-narrow.svg", "story.svg"]);
    assert.match(read(post, "story.svg"), /^<svg [^>]*width="720".*misses Alice/s);
    assert.match(read(post, "story-narrow.svg"), /^<svg [^>]*width="375".*misses Alice/s);
  });

  test("prints a title that neither Markdown nor MDX can turn into a link", () => {
    write("title.kvs", String.raw`title "One.\n\n[Two](javascript:void(0))"` + "\nput x=1 expect ok");

    const html = run("npx", "kvs-zoo", "draw", "title.kvs");

    assert.doesNotMatch(html, /\n\s*\n/);
    assert.match(html, /<figcaption>One\.&#10;&#10;&#91;Two&#93;/);
  });

  test("copies all files that a live figure loads", () => {
    mkdirSync(join(project, "live"));
    write("live/my story.kvs", "put x=1 expect ok");

    const html = run("npx", "kvs-zoo", "draw", "live/my story.kvs", "--live");

    const addresses = addressesIn(html).map(decodeURIComponent);
    assert.equal(addresses.length, 4, html);
    for (const address of addresses) assert.ok(existsSync(join(project, "live", address)), `${address} is missing`);

    const copied = readdirSync(join(project, "live/kvs"));
    const scripts = copied.filter((name) => name.endsWith(".js"));
    const referenced = scripts.flatMap((script) => captures(read("live/kvs", script), /"(?:\.\/)?([\w-]+\.\w+)"/g));
    const forgotten = referenced.filter((name) => existsSync(installed(name)) && !copied.includes(name));
    assert.deepEqual(forgotten, []);
  });

  test("copies the element into a folder", () => {
    run("npx", "kvs-zoo", "copy", "book/src/kvs");

    assert.equal(read("book/src/kvs/kvs-zoo.js"), read(installed("kvs-zoo.js")));
  });

  test("copies the element over no file of the author", () => {
    mkdirSync(join(project, "own"));
    write("own/licenses.txt", "mine");

    assert.throws(() => run("npx", "kvs-zoo", "copy", "own"), /would overwrite own\/licenses\.txt/);
    assert.equal(read("own/licenses.txt"), "mine");
  });

  test("draws nothing if an expectation fails", () => {
    write("wrong.kvs", WRONG_SCHEDULE);

    assert.throws(() => run("npx", "kvs-zoo", "draw", "wrong.kvs"), /wrong\.kvs: .*line 2: expected 1, found none/);
    assert.equal(existsSync(join(project, "wrong.svg")), false);
  });

  test("overwrites its own picture, but not another one", () => {
    write("mine.kvs", 'title "Mine"\nput x=1 expect ok');
    run("npx", "kvs-zoo", "draw", "mine.kvs");
    run("npx", "kvs-zoo", "draw", "mine.kvs");
    write("mine.svg", "<svg>my own drawing</svg>");

    assert.throws(() => run("npx", "kvs-zoo", "draw", "mine.kvs"), /would overwrite mine\.svg/);
    assert.equal(read("mine.svg"), "<svg>my own drawing</svg>");
  });

  test("refuses to have its output redirected into the picture", () => {
    write("piped.kvs", WRONG_SCHEDULE);

    assert.throws(() => run("sh", "-c", "npx kvs-zoo draw piped.kvs >piped.svg"), /writes piped\.svg itself/);
  });

  test("draws the examples of the gallery", () => {
    run("npx", "kvs-zoo", "draw", installed("gallery/fencing.kvs"));
    run("npx", "kvs-zoo", "draw", installed("gallery/raft_figure_8.kvs"));

    assert.match(read(installed("gallery/fencing.svg")), />old, token 33</);
    assert.match(read(installed("gallery/raft_figure_8.svg")), />\(e\) /);
  });

  test("inlines the playground into a page for offline use", () => {
    write("talk.html", '<script type="module" src="kvs/kvs-zoo.js"></script><kvs-zoo></kvs-zoo>');

    run("sh", "-c", "npx kvs-zoo offline talk.html >lecture.html");

    const page = read("lecture.html");
    assert.match(page, /^<script type="module">/);
    assert.match(page, /<\/script><kvs-zoo><\/kvs-zoo>\n$/);
    assert.ok(page.length < 5_000_000, `the page has ${page.length} bytes`);
  });

  test("refuses to make an offline page that would fail in the lecture", () => {
    for (const [tag, error] of [
      ['<kvs-zoo src="nowhere.kvs">', /talk\.html:2: There is no file nowhere\.kvs/],
      ['<kvs-zoo stroe="raft">', /talk\.html:2: .*did you mean `store`/],
    ]) {
      write("talk.html", `<script type="module" src="kvs/kvs-zoo.js"></script>\n${tag}</kvs-zoo>`);

      assert.throws(() => run("npx", "kvs-zoo", "offline", "talk.html"), error);
    }
  });

  test("adds a poster to each element of a site", () => {
    mkdirSync(join(project, "site"));
    write("site/post.html", '<kvs-zoo store="raft"></kvs-zoo>');

    run("node", "node_modules/kvs-zoo/add-stills.mjs", "site");

    assert.match(read("site/post.html"), /<div class="kvs-poster".*<svg/);
  });

  for (const [args, error] of [
    [[], /Usage: kvs-zoo draw/],
    [["darw", "story.kvs"], /there is no command "darw"/],
    [["draw"], /draw takes one file/],
    [["draw", "nowhere.kvs"], /there is no file nowhere\.kvs/],
    [["draw", "story.kvs", "--quickly"], /Unknown option '--quickly'/],
    [["copy", "package.json"], /is a file, not a folder/],
    [["offline", "package.json", "--live"], /only draw has the option --live/],
    [["offline", "package.json"], /package\.json has no <script>/],
  ]) {
    test(`rejects the arguments [${args}]`, () => {
      const options = { cwd: project, encoding: "utf8" };

      const { status, stdout, stderr } = spawnSync(process.execPath, [installed("command.js"), ...args], options);

      assert.equal(status, 2);
      assert.equal(stdout, "");
      assert.match(stderr, error);
    });
  }
});

describe("the remark plugin", () => {
  const readmeSchedule = () => captures(readmeSection(MDX_TUTORIAL), /```kvs\n(.*?)\n```/gs)[0];

  const load = (name) => import(createRequire(join(project, "package.json")).resolve(name));
  const block = (schedule, words = "kvs") => `\`\`\`${words}\n${schedule}\n\`\`\``;

  async function plugin(options) {
    const { default: kvsZoo } = await load("kvs-zoo/remark");
    return kvsZoo({ staticFolder: join(project, "static"), ...options });
  }

  /** Compiles a page of MDX that has this text from line 10 on. Returns its JSX. */
  async function compileMdx(text, options) {
    const { compile } = await load("@mdx-js/mdx");
    const file = { path: join(project, "page.mdx"), value: "\n".repeat(9) + text };
    return String(await compile(file, { jsx: true, remarkPlugins: [await plugin(options)] }));
  }

  /** Converts Markdown that has no path to HTML, with the default settings of remark. */
  async function convertMarkdown(text, options) {
    const processor = (await load("unified")).unified();
    processor.use((await load("remark-parse")).default).use(await plugin(options));
    processor.use((await load("remark-rehype")).default).use((await load("rehype-stringify")).default);
    return String(await processor.process(text));
  }

  test("turns the README's code block into a live element", async () => {
    const jsx = await compileMdx(block(readmeSchedule()));

    assert.match(jsx, / schedule="title &quot;A stale read&quot;/);
    assert.match(jsx, /import (\w+) from "kvs-zoo\/load".*<\1 \/>/s);
    assert.ok(existsSync(join(project, "static/kvs/playground_bg.wasm")), "the program is not copied");
  });

  test("turns a block marked `still` into a picture without a script", async () => {
    for (const words of ["kvs still", "KVS,still"]) {
      const jsx = await compileMdx(block(readmeSchedule(), words));

      assert.match(jsx, /div dangerouslySetInnerHTML/);
      assert.doesNotMatch(jsx, / schedule=|import /);
    }
  });

  test("loads the element with a script tag in MDX, if it is given the address", async () => {
    const jsx = await compileMdx(block("put x=1 expect ok"), { script: "/docs/kvs/kvs-zoo.js" });

    assert.match(jsx, /schedule="put x=1 expect ok".*className="kvs-poster".*src="\/docs\/kvs\/kvs-zoo\.js"/s);
    assert.doesNotMatch(jsx, /import /);
  });

  test("writes the element and its script in plain Markdown", async () => {
    const html = await convertMarkdown(block("put x=1 expect ok"));

    assert.match(html, /^<div><kvs-zoo schedule="put x=1 expect ok".*<style>.*class="kvs-poster"/s);
    assert.match(html, /<script type="module" src="\/kvs\/kvs-zoo\.js"><\/script><\/div>$/);
  });

  test("reports a mistake with its line in the page", async () => {
    await assert.rejects(compileMdx(block(WRONG_SCHEDULE)), /page\.mdx:12: expected 1, found none/);
    await assert.rejects(compileMdx(block("put x=1", "kvs stil")), /page\.mdx:10: .*not `kvs stil`/);
    await assert.rejects(compileMdx(block(SOLVED_TASK)), /page\.mdx:13: /);
    await assert.rejects(convertMarkdown(block(WRONG_SCHEDULE)), /page:3: expected 1, found none/);
  });

  for (const [tag, error] of [
    ['<kvs-zoo store="rafft" />', /`rafft`/],
    ['<kvs-zoo stroe="raft" />', /did you mean `store`/],
    ["<kvs-zoo sede={seed} />", /did you mean `seed`/],
    ["<kvs-zoo seed={1.5} />", /`seed` must be a whole number/],
    ["<kvs-zoo schedule={`get y expect 1`} />", /expected 1, found none/],
    ["<kvs-zoo>\nzoo raft\nget x expect 2\n</kvs-zoo>", /between the tags is a caption/],
    ['<kvs-zoo src="none.kvs" />', /There is no file none\.kvs/],
    ['<kvs-zoo src="solved.kvs" />', /solved\.kvs:3: /],
  ]) {
    test(`refuses the tag ${tag}`, async () => {
      mkdirSync(join(project, "static"), { recursive: true });
      write("static/solved.kvs", SOLVED_TASK);

      const { message } = await compileMdx(tag, { script: "/kvs.js" }).catch((thrown) => thrown);

      assert.match(message, /^kvs-zoo: page\.mdx:10: /);
      assert.match(message, error);
    });
  }

  test("refuses a wrong tag in plain Markdown", async () => {
    await assert.rejects(convertMarkdown('<div>\n<kvs-zoo store="rafft"></kvs-zoo>\n</div>'), /page:2: .*`rafft`/);
    await assert.rejects(convertMarkdown('<kvs-zoo store="raft" />'), /page:1: `\/>` doesn't close/);
    await assert.rejects(convertMarkdown("<kvs-zo></kvs-zo>"), /did you mean `<kvs-zoo>`/);
    await assert.rejects(convertMarkdown("<kvs-zoo>\nput x=1 expect ok\n</kvs-zoo>"), /between the tags is a caption/);
  });

  test("warns of a tag that it can't play", async ({ mock }) => {
    const warn = mock.method(console, "warn", () => {});

    await compileMdx('<kvs-zoo seed={props.seed} style={{ height: 400 }} />\n\n<kvs-zoo className="wide" seed={7} />');

    const warnings = warn.mock.calls.flatMap((call) => call.arguments);
    assert.deepEqual(warnings, ["kvs-zoo: page.mdx:10: the page computes `seed`, so this tag was not played"]);
  });

  test("copies the element into the folder that Next.js serves", () => {
    mkdirSync(join(project, "next"));
    write("next/next.config.mjs", 'import kvsZoo from "kvs-zoo/remark"; kvsZoo();');

    run("sh", "-c", "cd next && node next.config.mjs");

    assert.ok(existsSync(join(project, "next/public/kvs/kvs-zoo.js")));
  });

  for (const [bundles, basePath, address] of [
    ["/docs/", undefined, "/docs/kvs/kvs-zoo.js"],
    ["/_next/", "", "/kvs/kvs-zoo.js"],
    ["https://cdn.example/_next/", "/docs", "/docs/kvs/kvs-zoo.js"],
  ]) {
    test(`loads ${address} if the bundles are in ${bundles}`, () => {
      const scripts = [];
      const page = {
        __webpack_public_path__: bundles,
        process: { env: { __NEXT_ROUTER_BASEPATH: basePath } },
        document: { createElement: () => ({}), head: { append: ({ src }) => scripts.push(src) } },
      };

      runInNewContext(read(installed("load.js")).replace("export default ", ""), page);

      assert.deepEqual(scripts, [address]);
    });
  }

  test("refuses a mistyped option", async () => {
    await assert.rejects(plugin({ staticfolder: "public" }), /there is no option `staticfolder`/);
  });
});

describe("the library", () => {
  const NODE_PROGRAM = `
    import { readFile } from "node:fs/promises";
    import init, { Run } from "kvs-zoo";
    await init({ module_or_path: await readFile(new URL(import.meta.resolve("kvs-zoo/playground_bg.wasm"))) });
    const run = new Run({ store: "replicated", seed: 42 });
    run.input("cut R1 | R2 R3; put x=1 -> R1; run 2s; get x -> R3; run 2s");
    console.log(run.history().map(({ outcome }) => outcome).join());
  `;

  const TYPED_PROGRAM = `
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

  function typeCheck(program) {
    const flags = "--noEmit --strict --target es2022 --module nodenext --lib es2022,dom,dom.iterable";
    write("typed.ts", program);
    run("npx", "tsc", ...flags.split(" "), "typed.ts");
  }

  test("runs a store in Node.js", () => {
    write("program.js", NODE_PROGRAM);

    assert.equal(run("node", "program.js"), "ok,none\n");
  });

  test("has types that accept a correct program", () => {
    assert.doesNotThrow(() => typeCheck(TYPED_PROGRAM));
  });

  test("has types that reject a misspelled setting", () => {
    const misspelled = TYPED_PROGRAM.replace("seed: 7", "sead: 7");

    assert.throws(() => typeCheck(misspelled), /'?sead'? does not exist/);
  });
});

#!/usr/bin/env node
// The command `kvs-zoo`: draws schedules, and puts the playground into a page.
import { statSync } from "node:fs";
import { parseArgs } from "node:util";
import { draw } from "./draw.js";
import { UsageError } from "./error.js";
import { offline } from "./offline.js";
import { copyElement } from "./program.js";

const USAGE = `Usage: kvs-zoo draw FILE [--live]
       kvs-zoo copy FOLDER
       kvs-zoo offline PAGE >FILE

draw     Simulates a schedule such as story.kvs, writes story.svg and story-narrow.svg beside it, and prints the HTML
         for your page. If an expectation doesn't hold, it writes nothing.
         --live  the HTML plays the story, and readers can act in it. Copies the program into the folder kvs
copy     Copies the files of the element <kvs-zoo> into a folder of your site, such as src/kvs in an mdBook.
offline  Prints an HTML page with the playground in it. The file works without a network, for example in a lecture.

The exit code is 2 if the command or its file is wrong.`;
const OPTIONS = {
  live: { type: "boolean", default: false },
  help: { type: "boolean", short: "h", default: false },
};
const COMMANDS = {
  async draw(path, { live }) {
    const { html, paths } = await draw(path, live);
    console.error(`Publish these beside your page: ${paths.join(", ")}. Paste this into the page:\n`);
    console.log(html);
    console.error("\nDocusaurus and Gatsby don't publish files beside a page. Use the kvs-zoo/remark plugin instead.");
    if (live) {
      console.error("\nThe puzzle and the suggestions were not checked. Use `kvs scenes` for that.");
      console.error("Browsers play it only from a server, not from a file. Try it with: npx http-server");
    }
  },
  copy(folder) {
    copyElement(folder);
    console.error(`Publish ${folder} with your site.`);
  },
  async offline(path) {
    console.log(await offline(path));
  },
};

function parseCommandLine() {
  try {
    return parseArgs({ options: OPTIONS, allowPositionals: true });
  } catch (error) {
    const [firstSentence] = error.message.split(". ");
    throw new UsageError(`${firstSentence}. See kvs-zoo --help.`);
  }
}

async function main() {
  const { values, positionals } = parseCommandLine();
  const [command, path, ...rest] = positionals;
  if (values.help) return console.log(USAGE);

  if (!command) throw new UsageError(`the command is missing\n\n${USAGE}`);
  if (!Object.hasOwn(COMMANDS, command)) {
    throw new UsageError(`there is no command "${command}"; there are ${Object.keys(COMMANDS).join(", ")}`);
  }
  if (values.live && command !== "draw") throw new UsageError("only draw has the option --live");
  const takesFolder = command === "copy";
  if (!path || rest.length) throw new UsageError(`${command} takes one ${takesFolder ? "folder" : "file"}`);
  const isFile = statSync(path, { throwIfNoEntry: false })?.isFile();
  if (takesFolder && isFile) throw new UsageError(`${path} is a file, not a folder`);
  if (!takesFolder && !isFile) throw new UsageError(`there is no file ${path}`);

  await COMMANDS[command](path, values);
}

try {
  await main();
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(`kvs-zoo: ${error.message}`);
  process.exitCode = 2;
}

// Reads the controls and the solutions from the text of a scene.

export const isRequest = (statement) =>
  /^(\w+:|put|get|delete|mget|getall|begin|commit|abort|cas|add|read|txn|transfer)( |$)/.test(statement);

/** Returns the controls of a schedule, and the statements of each of its solutions. */
export function parse(text) {
  const script = { buttons: [], dials: [], settings: {}, solutions: [] };
  let solution;
  for (const written of text.split("\n")) {
    const line = written
      .replace(/(^|\s)#(?!\d).*/, "")
      .replace(/\s+/g, " ")
      .trim();
    const button = /^button (?:"(.*?)" )?(.*)/.exec(line);
    const dial = /^dial ".*" (\S+) to (\S+?)(?: by (\S+?))?(?: from \S+)?: (.*)/.exec(line);
    const setting = /^setting (\S+) ".*" (\d+) to /.exec(line);
    if (button) script.buttons.push({ label: button[1], statements: button[2].split(/ ?; ?/) });
    else if (dial) script.dials.push({ from: +dial[1], to: +dial[2], by: +(dial[3] ?? 1), template: dial[4] });
    else if (setting) script.settings[setting[1]] = +setting[2];
    else if (line.startsWith("task ")) script.solutions.push((solution = []));
    else if (line.startsWith("fix ")) solution = undefined;
    else if (!/^((goal|done|ask|right|wrong|note|highlight|rule) |$)/.test(line)) solution?.push(line);
  }
  return script;
}

// Reads a few facts from the text of a schedule, so that a scene can be laid out before the program has loaded.
//
// The real parser is part of the program. These regular expressions only look for keywords at the start of a line.
// They skip no line breaks before a keyword, because that would take quadratic time in a text of empty lines.

/** The statements that can tell the reader what to do, best first. Each pattern captures the quoted text. */
const PROMPTS = [/order [\w-]+|lattice [^"\n]*:/, /task|puzzle/, /hole .*?:/, /say|ask/, /title/].map(
  ({ source }) => new RegExp(String.raw`^[ \t]*(?:${source}) +"((?:[^"\\]|\\.){0,1000})"`, "m"),
);
/** Matches everything from a `task` up to the next `fix`, or else up to the end of the schedule. */
const TASK_SECTION = /^[ \t]*task\s[^]*?(?=^[ \t]*fix\s|(?![^]))/gm;
const BUTTON_WITH_STATEMENT = /^[ \t]*button\s+"[^"]*"\s+\w+\s/m;

/** Returns whether any line begins with one of these keywords. */
export function hasStatement(schedule, ...keywords) {
  return new RegExp(String.raw`^[ \t]*(${keywords.join("|")})\s`, "m").test(schedule);
}

/** Returns whether the scene has an editor in which the reader writes code. */
export function hasWorkbench(schedule) {
  return hasStatement(schedule, "hole", "carry");
}

export function hasControls(schedule) {
  return hasStatement(schedule, "setting", "dial") || BUTTON_WITH_STATEMENT.test(schedule);
}

/** Ignores questions that follow a task, because their answers take up no space until the question is asked. */
export function needsRoomForAnswers(schedule) {
  return hasStatement(schedule.replace(TASK_SECTION, ""), "ask");
}

/** Returns the text that tells the reader what to do, or an empty string. */
export function findPrompt(schedule) {
  // The part after `fix` or `instead` could give away the solution.
  const [firstPart] = schedule.split(/^[ \t]*(?:fix|instead)\b/m);
  for (const pattern of PROMPTS) {
    const match = pattern.exec(firstPart);
    if (match) return match[1];
  }
  return "";
}

/** Returns the name by which links refer to a scene: the title "A stale read" becomes `a-stale-read`. */
export function sceneName(schedule) {
  const title = /^[ \t]*title\s+"(.*)"/m.exec(schedule)?.[1];
  const words = title?.match(/[a-z\d]+/gi) ?? [];
  return words.join("-").toLowerCase();
}

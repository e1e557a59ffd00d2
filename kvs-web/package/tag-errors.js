// @ts-check
// Checks the parts of a <kvs-zoo> that the program never sees: the attributes for the style sheets, and its content.

/** Matches a line that names a store, or that puts a value and expects a reply. */
const STATEMENT = /^[ \t]*(zoo [\w"-]+( \S+=\S+)*[ \t\r]*$|(\w+: )?put \S+=.* expect )/m;

/**
 * Returns an error if the content of an element is a schedule, which it would take for a caption.
 *
 * @param {string[]} names The names of its attributes.
 * @param {string} content
 */
export function contentError(names, content) {
  const hasSchedule = names.some((name) => ["src", "schedule", "run"].includes(name));
  if (hasSchedule || !STATEMENT.test(content)) return undefined;
  return new Error("The text between the tags is a caption. Put a schedule into the attribute `schedule`, or `src`.");
}

/**
 * Returns the error in these attributes, or undefined if they are valid.
 *
 * @param {{ theme?: string | null, controls?: string | null }} attributes
 */
export function styleError({ theme = null, controls = null }) {
  if (![null, "light", "dark"].includes(theme)) {
    return new Error(`\`theme\` must be \`light\` or \`dark\`, not \`${theme}\`.`);
  }
  if (![null, "none"].includes(controls)) {
    return new Error(`\`controls\` must be \`none\` or absent, not \`${controls}\`.`);
  }
  return undefined;
}

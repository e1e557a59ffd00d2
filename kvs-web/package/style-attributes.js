// @ts-check
// Checks the attributes of a <kvs-zoo> that the program never sees, because only the style sheets read them.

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

// @ts-check
// Decodes an author's files, in the same way for the element and for the tools that build a site.

/**
 * Returns the text of a file in UTF-8 or UTF-16. Throws, and replaces no letter, if it is in another encoding.
 *
 * @param {string} path The name of the file in the error.
 * @param {Uint8Array} bytes
 */
export function decode(path, bytes) {
  // Windows PowerShell writes UTF-16, with a byte order mark that begins with 0xff.
  const encoding = bytes[0] === 0xff ? "utf-16le" : "utf-8";
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (cause) {
    throw new Error(`The file ${path} is not in UTF-8. Save it in that encoding.`, { cause });
  }
}

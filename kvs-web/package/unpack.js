// @ts-check
// Runs in a page that `kvs-zoo offline` has written, and makes the files in that page available to the element.

/**
 * @typedef {object} PackedFile
 * @property {string} name
 * @property {string} type Its MIME type.
 * @property {string} gzip Its compressed contents, in Base64.
 */

/**
 * Returns a `blob:` URL for each file, by name.
 *
 * @param {PackedFile[]} files
 * @returns {Promise<Record<string, string>>}
 */
export async function unpack(files) {
  const entries = files.map(async ({ name, type, gzip }) => {
    const compressed = await (await fetch(`data:application/gzip;base64,${gzip}`)).blob();
    const contents = compressed.stream().pipeThrough(new DecompressionStream("gzip"));
    const blob = await new Response(contents, { headers: { "content-type": type } }).blob();
    return [name, URL.createObjectURL(blob)];
  });
  return Object.fromEntries(await Promise.all(entries));
}

// Decodes what Python packs into a page or a response.

/** @param {string} base64 */
export function blobOf(base64) {
  const characters = atob(base64);
  const bytes = new Uint8Array(characters.length);
  for (let index = 0; index < bytes.length; index++) bytes[index] = characters.charCodeAt(index);
  return new Blob([bytes], { type: "application/octet-stream" });
}

/**
 * @param {Blob} blob
 * @param {CompressionFormat} format
 */
export function decompress(blob, format) {
  return new Response(blob.stream().pipeThrough(new DecompressionStream(format)));
}

const UTF8 = new TextDecoder("utf-8", { fatal: true });

/**
 * Decodes text that a user wrote, such as a configuration, a secret or a schema. Drops a leading byte-order mark.
 * @param name The subject of the error message, for a caller that does not name the file itself.
 * @throws If the bytes are not UTF-8 text.
 */
export function decodeText(bytes: Uint8Array, name = "it"): string {
  const notText = (): Error => new Error(`${name} is not UTF-8 text; save it as UTF-8`);

  // Without a byte-order mark, ASCII text in UTF-16 is also valid UTF-8. A parser could then ignore every line.
  if (bytes.includes(0)) throw notText();
  try {
    return UTF8.decode(bytes);
  } catch {
    throw notText();
  }
}

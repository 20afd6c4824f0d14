/**
 * Reads Base64 in the standard or the URL-safe alphabet, with or without padding.
 * @returns `undefined` for any other text, of which `Buffer.from` would silently skip characters.
 */
export function readBase64(text: string): Buffer | undefined {
  const bytes = Buffer.from(text, "base64");
  const canonical = bytes.toString("base64");
  if (canonical === text) return bytes;

  const standard = text.replaceAll("-", "+").replaceAll("_", "/");
  return standard === canonical || standard === canonical.replace(/=+$/, "") ? bytes : undefined;
}

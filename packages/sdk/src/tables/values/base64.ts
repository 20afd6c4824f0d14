const BASE64 = /^([\w+/-]*)(={0,2})$/;

/**
 * Reads Base64 in the standard or the URL-safe alphabet, with or without padding and line breaks.
 * @returns `undefined` for any other text, of which `Buffer.from` would silently skip characters.
 */
export function readBase64(text: string): Buffer | undefined {
  const [whole, digits, padding] = BASE64.exec(text) ?? BASE64.exec(text.replace(/\r?\n/g, "")) ?? [];
  if (whole === undefined || digits === undefined) return undefined;

  const hasValidLength = padding === "" ? digits.length % 4 !== 1 : whole.length % 4 === 0;
  return hasValidLength ? Buffer.from(digits, "base64") : undefined;
}

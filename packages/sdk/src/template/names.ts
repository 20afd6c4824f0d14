// Recognizes and validates a template in the name of a destination, such as a topic, a table or a path.

const MESSAGE_TOKENS = /(?<!\$)\$\{\s*(?:payload|metadata|message|gen)\s*:[^}]*\}/g;

/** Splits a template at the tokens that depend on the message. */
export function literalsOf(template: string): string[] {
  return template.split(MESSAGE_TOKENS);
}

/** Whether a name depends on the message. */
export function isTemplate(text: string): boolean {
  return literalsOf(text).length > 1;
}

/** Whether a string must be rendered before it is used. Unlike `isTemplate`, this includes `${env:X}` and `$${`. */
export function hasTokens(text: string): boolean {
  return text.includes("${");
}

/** Returns why a path that was rendered from `template` is unsafe. A value must stay within its path segment. */
export function pathProblem(path: string, template: string): string | undefined {
  const expected = literalsOf(template).join("\0").split("/");
  const segments = path.split("/");
  if (segments.length !== expected.length) return "a value contains a slash";
  for (const [index, segment] of segments.entries()) {
    if (!expected[index]!.includes("\0")) continue;
    // Hidden names are reserved for the bookkeeping files of sinks.
    if (/^\.{0,2}$/.test(segment) || (segment.startsWith(".") && expected[index]!.startsWith("\0")))
      return "a file name would be empty or start with a dot";
    if (/[\\\p{Cc}]/u.test(segment)) return "a value contains a backslash or a control character";
    // A colon would select another drive, or a hidden stream of a file.
    if (process.platform === "win32" && /[:*?"<>|]/.test(segment))
      return "a value contains a character that Windows does not allow in a file name";
    if (Buffer.byteLength(segment) > 200) return "a file name would be longer than 200 bytes";
  }
  return undefined;
}

const [LINE_FEED, RETURN] = Buffer.from("\n\r");

/**
 * Returns the ending of the first line that is not blank, or `undefined` if it has not arrived. Old Macs end lines with CR, and
 * a Windows program that writes CR LF to a text stream produces CR CR LF.
 */
export function lineEndingOf(head: Buffer, quote: number | null, isFinal: boolean): Buffer | undefined {
  const ending = firstEnding(head, quote, isFinal);
  return ending === undefined ? undefined : Buffer.from(ending);
}

function firstEnding(head: Buffer, quote: number | null, isFinal: boolean): string | undefined {
  let at = 0;
  while (head[at] === LINE_FEED || head[at] === RETURN) at++;
  for (let isQuoted = false; at < head.length && (isQuoted || head[at] !== RETURN); at++) {
    if (head[at] === quote) isQuoted = !isQuoted;
    else if (head[at] === LINE_FEED && !isQuoted) return "\n";
  }
  if (at === head.length) return "\n";

  const ending = head.toString("latin1", at, at + 3);
  if (ending.startsWith("\r\n")) return "\n";
  if (ending === "\r\r\n") return ending;
  if ("\r\r".startsWith(ending)) return isFinal ? "\n" : undefined;
  return "\r";
}

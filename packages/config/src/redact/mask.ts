const MASK = "***";
const SHORT_WORD = /^[a-z]{1,11}$/i;

/** Default and placeholder passwords that are also words in diagnostics. */
const COMMON_WORDS = new Set(
  `pass password passwd secret token user username login admin root guest test testing demo example default local
  localhost private public postgres postgresql mysql mariadb mongo mongodb redis kafka nats rabbit rabbitmq mqtt
  clickhouse elastic oracle database bridge`.split(/\s+/),
);

/**
 * Replaces a secret in a text. Masking a weak password inside fixed message text would damage the message and reveal
 * the password, so a short word is not masked inside a longer word, and a common word is not masked in a sentence.
 */
export function maskSecret(text: string, secret: string): string {
  if (!SHORT_WORD.test(secret)) return text.replaceAll(secret, MASK);
  const isCommon = COMMON_WORDS.has(secret.toLowerCase());
  return text.replaceAll(secret, (_, at: number) => {
    const before = text.slice(Math.max(0, at - 8), at);
    const after = text.slice(at + secret.length, at + secret.length + 8);
    return isPartOfWord(before, after) || (isCommon && isFixedText(before, after)) ? secret : MASK;
  });
}

function isPartOfWord(before: string, after: string): boolean {
  // The last letter of an escape sequence (\n, %2F, a terminal color) does not belong to the word.
  const followsEscape = /(?:\\[a-z]|\\u[\da-f]{4}|%[\da-f]{2}|\[[\d;]*m)$/i.test(before);
  return (/[a-z]$/i.test(before) && !followsEscape) || /^[a-z]/i.test(after);
}

/** Whether a word is used as prose, a scheme, a field name or part of an identifier, rather than as a value. */
function isFixedText(before: string, after: string): boolean {
  if (/(?:=|[^\s/]:)$/.test(before)) return false;
  return /(?:[a-z] |\w[_./-]|[/@])$/i.test(before) || /^(?: [a-z]|[_.-]\w|"? ?[:=]|" of )/i.test(after);
}

// Each `*Problem` function returns why its argument is invalid, or `undefined`. Brokers respond to an invalid string by
// closing the connection, so it must be detected before it is sent.

export const MAX_FIELD_BYTES = 0xffff;
/** Mosquitto's limit. */
const MAX_LEVELS = 200;
export const DISALLOWED = /[\p{Cc}\p{Cs}\p{Noncharacter_Code_Point}]/u;
const SHARE_PREFIX = /^\$(?:share\/[^/+#]+|queue)\//;

/** Validates a UTF-8 string field (MQTT 5, section 1.5.4). */
export function stringProblem(text: string): string | undefined {
  if (DISALLOWED.test(text)) return "it contains a control character or invalid Unicode";
  return Buffer.byteLength(text) > MAX_FIELD_BYTES ? `it is longer than ${MAX_FIELD_BYTES} bytes` : undefined;
}

/** Validates a topic to publish to. */
export function topicProblem(topic: string): string | undefined {
  if (topic === "") return "it is empty";
  if (/[+#]/.test(topic)) return "it contains the wildcard + or #";
  if (topic.split("/").length > MAX_LEVELS) return `it has more than ${MAX_LEVELS} levels`;
  return stringProblem(topic);
}

/** Validates a topic filter to subscribe to. */
export function filterProblem(filter: string): string | undefined {
  if (filter.startsWith("$share/") && !SHARE_PREFIX.test(filter)) return "expected $share/GROUP/FILTER";
  const withoutWildcards = filter.replace(SHARE_PREFIX, "").replace(/(?<=^|\/)(?:\+(?=\/|$)|#$)/g, "x");
  if (/[+#]/.test(withoutWildcards)) return "a wildcard must fill a whole level, and # must be the last level";
  return topicProblem(withoutWildcards);
}

/** Returns a pattern for the topics that a filter selects. */
export function filterPattern(filter: string): RegExp {
  const escaped = filter.replace(SHARE_PREFIX, "").replace(/[\\^$.*?()[\]{}|]/g, "\\$&");
  return new RegExp(`^${escaped.replaceAll("+", "[^/]*").replace(/^#$/, ".*").replace(/\/#$/, "(?:/.*)?")}$`, "s");
}

/** Dead-letter metadata that mq-bridge does not write. */
const ADDED_BY_MQB = /,"mqb\.dlq\.\w+":"(?:[^"\\]|\\.)*"/g;
/** The member of a checkpoint that identifies the delivered rows with the last cursor value. */
const CHECKPOINT_DETAIL = /,"detail":"[\da-z,:]*"(?=,"updated_at_ms")/g;

/** Removes values that vary between runs: ids, times and error messages. */
function masked(text: string): string {
  return text
    .replace(/[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}/g, (id) =>
      id.startsWith("01900000") ? id : "<UUID7>",
    )
    .replace(ADDED_BY_MQB, "")
    .replace(CHECKPOINT_DETAIL, "")
    .replace(/("mq_bridge\.dlq\.timestamp_ms":)"\d+"/g, '$1"<MS>"')
    .replace(/("updated_at_ms\\?":)\d+/g, "$1<MS>")
    .replace(/("mq_bridge\.dlq\.error":)"(?:[^"\\]|\\.)*"/g, '$1"<ERROR>"');
}

/** mq-bridge writes metadata in random order. */
export function comparable(text: string, name: string): unknown {
  const clean = masked(text);
  if (!name.endsWith(".jsonl")) return clean;
  const lines = clean.split("\n").filter((line) => line !== "");
  if (!lines.every((line) => line.startsWith('{"message_id"'))) return lines;
  return lines.map((line) => JSON.parse(line) as unknown);
}

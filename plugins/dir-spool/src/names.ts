/** Marks a file that is still being written. */
export const TEMP_SUFFIX = ".tmp";
/** Appended by `acquireFileLock` to the name of a pid file. */
export const GUARD_SUFFIX = ".lock";

const PLACEHOLDER = /\{(?:seq(?::(\d{1,2})d?)?|timestamp|message_id)\}/g;

/** Splits a naming pattern into the padding of its leading sequence and the rest. Returns `undefined` without one. */
export function parsePattern(pattern: string): { readonly width: number; readonly rest: string } | undefined {
  const [first] = pattern.matchAll(PLACEHOLDER);
  if (first?.index !== 0 || !first[0].startsWith("{seq")) return undefined;
  return { width: Number(first[1] ?? 0), rest: pattern.slice(first[0].length) };
}

/** Fills in a naming pattern. Unknown placeholders are copied literally. */
export function renderName(pattern: string, sequence: bigint, timestamp: number, id: string): string {
  return pattern.replace(PLACEHOLDER, (placeholder, width: string | undefined) => {
    if (placeholder === "{timestamp}") return String(Math.floor(timestamp));
    return placeholder === "{message_id}" ? id : String(sequence).padStart(Number(width ?? 0), "0");
  });
}

/** Turns the leading digits of a name into directories: `000000001` becomes `000/000/001`. */
export function shardName(name: string, depth: number, width: number): string {
  const directories = Array.from({ length: depth }, (_, level) => name.slice(level * width, (level + 1) * width));
  return [...directories, name.slice(depth * width)].join("/");
}

export function isShardName(name: string, width: number): boolean {
  return name.length === width && /^\d+$/.test(name);
}

/** Returns the sequence number at the start of a relative path. */
export function sequenceOf(path: string): bigint | undefined {
  const digits = /^\d+/.exec(path.replaceAll("/", ""))?.[0];
  return digits === undefined ? undefined : BigInt(digits);
}

/** Returns the shard directories that contain the given chunks, children before their parents. */
export function shardsOf(chunks: readonly string[]): string[] {
  const shards = new Set<string>();
  for (const chunk of chunks) {
    for (const { index } of chunk.matchAll(/\//g)) shards.add(chunk.slice(0, index));
  }
  return [...shards].sort((a, b) => b.length - a.length);
}

const MASK = (1n << 64n) - 1n;
const MAX_IDENTIFIER_LENGTH = 63;

/** Returns mq-bridge's default table or collection for the checkpoints of a source. */
export function cursorTable(source: string): string {
  const name = `mqb_cursors_${sanitized(source)}`;
  return sanitized(source) === source ? fitIdentifier(name, source) : withHash(name, source);
}

/** Shortens a name to 63 characters, with a hash of `source` as its suffix. */
export function fitIdentifier(name: string, source = name): string {
  return name.length <= MAX_IDENTIFIER_LENGTH ? name : withHash(name, source);
}

function withHash(name: string, source: string): string {
  const hash = fnv64(source);
  return `${name.slice(0, MAX_IDENTIFIER_LENGTH - hash.length - 1)}_${hash}`;
}

function sanitized(source: string): string {
  return source.replace(/[^A-Za-z0-9_]/g, "_");
}

/** FNV-1a of 64 bits over the UTF-8 bytes, in hex. */
function fnv64(text: string): string {
  let hash = 0xcbf29ce484222325n;
  for (const byte of Buffer.from(text)) hash = ((hash ^ BigInt(byte)) * 0x100000001b3n) & MASK;
  return hash.toString(16).padStart(16, "0");
}

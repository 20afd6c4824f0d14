import { formatErrors, openUnpacker, type Packing, parseHeader, unescapeName } from "@mqb/formats";
import { MAX_HEADER_BYTES, type RecordSettings } from "../config.ts";
import { reasonOf } from "../errors.ts";
import { readAt, withFile } from "../fs-calls.ts";

/**
 * Returns the columns of a file's header. Rejects with a `connection` error if it is unreadable, because appending a
 * second header or mismatched rows would corrupt the file.
 */
export async function readHeader(path: string, settings: RecordSettings): Promise<readonly string[]> {
  const { csv, delimiter } = settings;
  let head: Buffer;
  try {
    head = await readHead(path, settings.packing, (bytes) => parseHeader(csv, delimiter, bytes, false) !== undefined);
  } catch (cause) {
    throw formatErrors.HEADER_UNREADABLE({ source: path, reason: reasonOf(cause) }, { cause });
  }
  const cells = parseHeader(csv, delimiter, head, head.length < MAX_HEADER_BYTES);
  if (cells === undefined) {
    throw formatErrors.HEADER_UNREADABLE({ source: path, reason: "no header row within its first MiB" });
  }
  const columns = csv.escapesFormulas ? cells.map((cell) => unescapeName(cell, csv.separator)) : cells;
  if (csv.columns.length === 0 || sameNames(csv.columns, columns)) return columns;
  throw formatErrors.HEADER_DIFFERS({ source: path, found: columns, wanted: csv.columns });
}

/**
 * Returns the first decoded bytes of a file, at most `MAX_HEADER_BYTES`.
 * @param isEnough Ends the unpacking early, so that it does not reach a torn tail.
 */
export function readHead(
  path: string,
  packing: Packing,
  isEnough: (head: Buffer) => boolean = () => true,
): Promise<Buffer> {
  return withFile(path, async (fd) => {
    const unpacker = await openUnpacker(packing, path);
    if (!unpacker) return await readAt(fd, 0, MAX_HEADER_BYTES);
    try {
      let head = Buffer.alloc(0);
      // A frame can only be decrypted as a whole, and the first one may be longer.
      for (let at = 0; ; at += MAX_HEADER_BYTES) {
        const bytes = await readAt(fd, at, MAX_HEADER_BYTES);
        unpacker.push(bytes);
        for (let piece = await unpacker.pull(); piece; piece = await unpacker.pull()) {
          head = Buffer.concat([head, piece], Math.min(head.length + piece.length, MAX_HEADER_BYTES));
          if (head.length === MAX_HEADER_BYTES || isEnough(head)) return head;
        }
        if (bytes.length < MAX_HEADER_BYTES || !packing.cipher) return head;
      }
    } finally {
      unpacker.close();
    }
  });
}

function sameNames(a: readonly string[], b: readonly string[]): boolean {
  const names = new Set(a);
  return a.length === b.length && b.every((name) => names.has(name));
}

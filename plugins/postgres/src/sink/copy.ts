import type { MessageBatch } from "@mqb/sdk";
import type { Slab } from "@mqb/sdk/unstable";
import type pg from "pg";
import { rawRows } from "../client/query.ts";

/** The signature of the binary format, no flags, no extension. */
const BINARY_HEAD = Buffer.from("PGCOPY\n\xff\r\n\0\0\0\0\0\0\0\0\0", "latin1");
/** The field count and the length of the only field. */
const ROW_HEAD = 6;

/** Encodes each payload as a row with one `bytea` in the binary COPY format. */
export function payloadRows(batch: MessageBatch): Buffer {
  const { bytes, starts, ends } = packed(batch);
  const heads = BINARY_HEAD.length + ROW_HEAD * batch.length;
  const rows = Buffer.allocUnsafe(heads + bytes.length + 2);
  const view = new DataView(rows.buffer, rows.byteOffset, rows.length);
  // Copies all payloads after the space for the row headers, then moves each into place, which avoids a view per row.
  rows.set(bytes, heads);
  const shift = heads - (starts[0] ?? 0);
  let at = BINARY_HEAD.copy(rows);
  for (let i = 0; i < batch.length; i++) {
    const size = ends[i]! - starts[i]!;
    view.setInt16(at, 1);
    view.setInt32(at + 2, size);
    rows.copyWithin(at + ROW_HEAD, starts[i]! + shift, ends[i]! + shift);
    at += ROW_HEAD + size;
  }
  return rows.subarray(0, rows.writeInt16BE(-1, at));
}

/** Returns the payloads in order, possibly with gaps. `bytes` begins at the first payload. */
function packed(batch: MessageBatch): Pick<Slab, "bytes" | "starts" | "ends"> {
  const { unsafeSlab: slab, length } = batch;
  if (slab && length > 0) {
    const { bytes, starts, ends } = slab;
    let ordered = 1;
    while (ordered < length && starts[ordered]! >= ends[ordered - 1]!) ordered++;
    if (ordered === length) return { bytes: bytes.subarray(starts[0], ends[length - 1]), starts, ends };
  }
  const payloads: Uint8Array[] = [];
  const bounds = new Uint32Array(length + 1);
  for (let i = 0; i < length; i++) bounds[i + 1] = bounds[i]! + (payloads[i] = batch.payload(i)).length;
  return { bytes: Buffer.concat(payloads), starts: bounds, ends: bounds.subarray(1) };
}

/** Whether COPY is equivalent to INSERT for a table. COPY bypasses rules, and fails for views and with row security. */
export async function copiesAsInserts(client: pg.ClientBase, table: string): Promise<boolean> {
  const plain = "relkind IN ('r', 'p') AND NOT relhasrules AND NOT relrowsecurity";
  return (
    (await rawRows(client, `SELECT 1 FROM pg_class WHERE oid = $1::text::regclass AND ${plain}`, [table])).length > 0
  );
}

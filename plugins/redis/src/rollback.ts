import { crc32 } from "node:zlib";
import type { Client } from "./connection.ts";
import type { Entry } from "./convert.ts";
import { ignore } from "./errors.ts";
import { compareIds, predecessor, START } from "./position.ts";
import { read } from "./reader.ts";

/** The last entry of one read. Two primaries can give the same id to different entries, hence the checksum. */
interface Mark {
  readonly id: string;
  readonly checksum: number;
}

const MAX_MARKS = 512;

/**
 * The position of a reader without a group. A failover can remove the entries that it read last, and the new primary can add
 * entries with lower ids. The reader then has to return to an entry that both primaries have.
 */
export class ReadHistory {
  /** The id after which the next read starts. */
  position: string;
  private readonly start: string;
  private marks: Mark[] = [];

  constructor(start: string) {
    this.position = start;
    this.start = start;
  }

  advance({ id, fields }: Entry): void {
    this.position = id;
    this.marks.push({ id, checksum: checksumOf(fields) });
    // Older marks become sparser, so that a few of them cover any length of time.
    if (this.marks.length > MAX_MARKS) this.marks = this.marks.filter((_, i) => i % 2 === 0 || i > MAX_MARKS / 2);
  }

  /** Returns to the newest entry that the server still has, and resolves with whether the stream was rolled back. */
  async rewind(client: Client, stream: string): Promise<boolean> {
    if (this.marks.length === 0) return false;

    // XREAD needs no permission in addition to those of the reader.
    const entryAfter = async (id: string) => (await read(client, "xread", ["COUNT", 1, "STREAMS", stream, id]))[0];
    const oldest = (await entryAfter(START))?.[0].toString();
    const deleted = await newestDeleted(client, stream);
    const isIntact = async ({ id, checksum }: Mark): Promise<boolean> => {
      const [storedId, fields] = (await entryAfter(predecessor(id))) ?? [];
      return storedId?.toString() === id ? checksumOf(fields ?? []) === checksum : compareIds(id, deleted) <= 0;
    };

    // Trimming also removes marks, but then no older entry is left that would be read twice.
    const stored = this.marks.filter(({ id }) => oldest !== undefined && compareIds(id, oldest) >= 0);
    const count = stored.length;
    while (stored.length > 0 && !(await isIntact(stored.at(-1)!))) stored.pop();

    this.marks = stored;
    this.position = stored.at(-1)?.id ?? this.start;
    return stored.length < count;
  }
}

/** The newest id that XDEL has removed, if the server reports it. */
async function newestDeleted(client: Client, stream: string): Promise<string> {
  const info = (await client.xinfo("STREAM", stream).catch(ignore("NOPERM", "ERR"))) as unknown[] | undefined;
  const index = info?.indexOf("max-deleted-entry-id") ?? -1;
  return index < 0 ? START : String(info![index + 1]);
}

function checksumOf(fields: readonly Buffer[]): number {
  return fields.reduce((checksum, field) => (field.length === 0 ? checksum : crc32(field, checksum)), 0);
}

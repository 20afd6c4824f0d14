import { mkdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { type OpenContext, StoredFormat } from "@mqb/sdk";
import { routeFolder, WAITING_FILE } from "@mqb/sdk/unstable";
import { errors } from "./errors.ts";

const FORMAT = new StoredFormat(1);

/** Identifies a table. */
interface MarkedTable {
  /** See `Header.id`. */
  readonly id: string;
  readonly table: string;
}

/**
 * A file in the route's folder that exists while messages wait. Nothing else would tell a route whose `retry` was removed, or
 * has another store, that it is about to abandon them.
 */
export class Marker {
  private readonly path: string;
  private readonly own: MarkedTable;
  private exists: boolean;

  private constructor(path: string, own: MarkedTable, exists: boolean) {
    this.path = path;
    this.own = own;
    this.exists = exists;
  }

  /** @throws `STORE_CHANGED` if the file names another table. */
  static async open(own: MarkedTable, { baseDir, route }: OpenContext): Promise<Marker> {
    const file = `${routeFolder(route)}/${WAITING_FILE}`;
    const path = resolve(baseDir, file);
    const text = await readFile(path, "utf8").catch(() => "");

    const { id, table } = text ? FORMAT.parse<MarkedTable>(file, text, ["id", "table"]) : own;
    if (id !== own.id) throw errors.STORE_CHANGED({ table, file });
    return new Marker(path, own, text !== "");
  }

  /** Ignores a failure, because a container whose state is in a database may have no writable folder. */
  async update(hasRows: boolean): Promise<void> {
    if (hasRows === this.exists) return;

    try {
      await (hasRows ? this.write() : rm(this.path, { force: true }));
      this.exists = hasRows;
    } catch {
      // The next update tries again.
    }
  }

  private async write(): Promise<void> {
    const temporary = `${this.path}.${process.pid}`;
    await mkdir(dirname(this.path), { recursive: true });
    await writeFile(temporary, FORMAT.stringify(this.own));
    await rename(temporary, this.path);
  }
}

import { access, open, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

/** One message on disk. */
export interface Entry {
  readonly name: string;
  readonly bytes: Uint8Array;
}

const EXTENSION = ".msg";

/** A queue in a directory. It stands in for the client library of a real system. */
export class PigeonholeClient {
  private readonly directory: string;

  private constructor(directory: string) {
    this.directory = directory;
  }

  /** Rejects if the directory cannot be read. */
  static async connect(directory: string): Promise<PigeonholeClient> {
    await readdir(directory);
    return new PigeonholeClient(directory);
  }

  /** A cheap round trip. It never settles on a network mount that hangs. */
  ping(): Promise<void> {
    return access(this.directory);
  }

  /** The names of all entries, oldest first. */
  async list(): Promise<string[]> {
    return (await readdir(this.directory)).filter((name) => name.endsWith(EXTENSION)).sort();
  }

  async read(name: string): Promise<Entry> {
    return { name, bytes: await readFile(join(this.directory, name)) };
  }

  /** Resolves when the entries are on disk. A reader never sees a partial file. */
  async write(entries: readonly Entry[]): Promise<void> {
    const pathOf = ({ name }: Entry) => join(this.directory, name);
    await Promise.all(entries.map((entry) => writeFile(pathOf(entry), entry.bytes, { flush: true })));
    for (const entry of entries) await rename(pathOf(entry), pathOf(entry) + EXTENSION);
    const directory = await open(this.directory);
    try {
      await directory.sync();
    } finally {
      await directory.close();
    }
  }

  async remove(name: string): Promise<void> {
    await rm(join(this.directory, name), { force: true });
  }
}

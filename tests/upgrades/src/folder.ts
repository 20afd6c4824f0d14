import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Entries, System } from "./system.ts";

/** Locks and SQLite's shared memory hold no state. */
const TRANSIENT = /\.lock\b|-shm$/;
/** The entry that has the inode and the times of each input file. */
const IDENTITIES = "(identities)";

interface Identity {
  readonly numbers: readonly string[];
  readonly modified: number;
}

/** The working directory of a scenario. Input files have names that start with `in`. */
export class Folder implements System {
  readonly env = {};
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  /** Returns an empty string for a missing file. */
  read(name: string): string {
    const path = join(this.path, name);
    return existsSync(path) ? readFileSync(path, "latin1") : "";
  }

  write(name: string, content: string, flag: "w" | "a" = "w"): void {
    const path = join(this.path, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content, { encoding: "latin1", flag });
  }

  remove(name: string): void {
    rmSync(join(this.path, name), { recursive: true });
  }

  async dump(): Promise<Entries> {
    const entries: Entries = {};
    const identities: Record<string, Identity> = {};
    for (const name of readdirSync(this.path, { recursive: true, encoding: "utf8" }).sort()) {
      const stats = statSync(join(this.path, name));
      const isEmptyLog = name.endsWith("-wal") && stats.size === 0;
      if (!stats.isFile() || TRANSIENT.test(name) || isEmptyLog) continue;

      entries[name] = this.read(name);
      if (/^in.*\.jsonl$/.test(name)) identities[name] = this.identify(name);
    }
    return { ...entries, [IDENTITIES]: JSON.stringify(identities) };
  }

  /** An upgrade keeps the inode of a file. A restore cannot, so it puts the new one into positions. */
  async restore({ [IDENTITIES]: identities = "{}", ...files }: Entries): Promise<void> {
    await this.close();
    mkdirSync(this.path, { mode: 0o700 });
    for (const [name, content] of Object.entries(files)) this.write(name, content);

    const replacements = new Map<string, string | undefined>();
    for (const [name, recorded] of Object.entries<Identity>(JSON.parse(identities))) {
      utimesSync(join(this.path, name), recorded.modified, recorded.modified);
      const { numbers } = this.identify(name);
      for (const [index, number] of recorded.numbers.entries()) replacements.set(number, numbers[index]);
    }
    for (const [name, content] of Object.entries(files)) {
      const updated = content.replace(/\d+/g, (number) => replacements.get(number) ?? number);
      if (updated !== content) this.write(name, updated);
    }
  }

  async close(): Promise<void> {
    rmSync(this.path, { recursive: true, force: true });
  }

  private identify(name: string): Identity {
    const { ino, mtimeMs } = statSync(join(this.path, name), { bigint: true });
    return { numbers: [String(ino)], modified: Number(mtimeMs) / 1000 };
  }
}

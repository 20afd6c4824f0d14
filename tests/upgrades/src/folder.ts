import { hash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Entries, System } from "./system.ts";

/** Locks and SQLite's shared memory hold no state. */
const TRANSIENT = /\.lock\b|-shm$/;
/** The entry that has the inode and the times of each input file. */
const IDENTITIES = "(identities)";
const INPUT = /^in\b(?!.*\.offset)/;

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
      if (INPUT.test(name)) identities[name] = this.identify(name);
    }
    return { ...entries, [IDENTITIES]: JSON.stringify(identities) };
  }

  /** An upgrade keeps the inode and the birth time of a file. A restore cannot, so it puts the new ones into positions. */
  async restore({ [IDENTITIES]: identities = "{}", ...files }: Entries): Promise<void> {
    await this.close();
    mkdirSync(this.path, { mode: 0o700 });
    for (const [name, content] of Object.entries(files)) this.write(name, content);

    const replacements = new Map<string, string | undefined>();
    const digests = new Map<string, string>();
    for (const [name, recorded] of Object.entries<Identity>(JSON.parse(identities))) {
      utimesSync(join(this.path, name), recorded.modified, recorded.modified);
      const { numbers } = this.identify(name);
      for (const [index, number] of recorded.numbers.entries()) replacements.set(number, numbers[index]);
      digests.set(this.versionDigest(name, recorded.numbers[0]), this.versionDigest(name, numbers[0]));
    }
    for (const [name, content] of Object.entries(files)) {
      let updated = content;
      for (const [recorded, current] of digests) updated = updated.replaceAll(recorded, current);
      updated = updated.replace(/\d+/g, (number) => replacements.get(number) ?? number);
      if (updated !== content) this.write(name, updated);
    }
  }

  async close(): Promise<void> {
    rmSync(this.path, { recursive: true, force: true });
  }

  private identify(name: string): Identity {
    const { ino, birthtimeNs, birthtimeMs, mtimeMs } = statSync(join(this.path, name), { bigint: true });
    return { numbers: [ino, birthtimeNs, birthtimeMs].map(String), modified: Number(mtimeMs) / 1000 };
  }

  /** How release 0.1.0 lists a file that it has read. It can be restored only if the file's time is a whole second. */
  private versionDigest(name: string, inode: string | undefined): string {
    const path = join(this.path, name);
    const { mtimeNs, size } = statSync(path, { bigint: true });
    return hash("sha256", `${path.slice(1)}\0${inode}-${mtimeNs}-${size}`).slice(0, 16);
  }
}

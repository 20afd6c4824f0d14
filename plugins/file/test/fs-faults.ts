import fs from "node:fs";
import fsPromises from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";

type Callback = (error: NodeJS.ErrnoException | null, ...rest: unknown[]) => void;

/** Injects failures into file system calls until it is disposed. */
export class FsFaults implements Disposable {
  private readonly restores: (() => void)[] = [];

  /** `renameSync` throws and `rename` of `node:fs/promises` rejects. */
  rename(code: string): this {
    this.replace(fs, "renameSync", () => {
      throw systemError(code);
    });
    return this.replace(fsPromises, "rename", () => Promise.reject(systemError(code)));
  }

  /** `access` of `node:fs/promises` rejects for this path. */
  access(code: string, path: string): this {
    const real = fsPromises.access;
    return this.replace(fsPromises, "access", (requested: string, mode: number) =>
      requested === path ? Promise.reject(systemError(code)) : real(requested, mode),
    );
  }

  /** `unlink` of `node:fs/promises` rejects. */
  unlink(code: string): this {
    return this.replace(fsPromises, "unlink", () => Promise.reject(systemError(code)));
  }

  /** `read` fails. */
  read(code: string): this {
    return this.replace(fs, "read", (...args: unknown[]) => (args.at(-1) as Callback)(systemError(code)));
  }

  /** `write` and `writevSync` write `bytes` bytes, then fail. */
  write(code: string, bytes: number): this {
    const real = fs.write as (...args: unknown[]) => void;
    let remaining = bytes;
    this.replace(fs, "writevSync", (fd: number, chunks: Buffer[]) => {
      if (remaining === 0) throw systemError(code);
      const count = fs.writeSync(fd, Buffer.concat(chunks).subarray(0, remaining));
      remaining -= count;
      return count;
    });
    return this.replace(
      fs,
      "write",
      (fd: number, buffer: Buffer, offset: number, length: number, at: unknown, done: Callback) => {
        if (remaining === 0) done(systemError(code));
        else {
          const count = Math.min(remaining, length);
          remaining -= count;
          real(fd, buffer, offset, count, at, done);
        }
      },
    );
  }

  /** Runs a callback before the next `writevSync`. */
  beforeWrite(callback: () => void): this {
    const real = fs.writevSync;
    let remaining = 1;
    return this.replace(fs, "writevSync", (...args: Parameters<typeof real>) => {
      if (remaining-- === 1) callback();
      return real(...args);
    });
  }

  /** `open` fails. */
  open(code: string): this {
    return this.replace(fs, "open", (...args: unknown[]) => (args.at(-1) as Callback)(systemError(code)));
  }

  /** `fsync` fails. */
  sync(code: string): this {
    return this.replace(fs, "fsync", (_: number, done: Callback) => done(systemError(code)));
  }

  /** The directory cannot be opened with `node:fs/promises`, which syncing it requires. */
  syncDirectory(code: string, path: string): this {
    const real = fsPromises.open;
    return this.replace(fsPromises, "open", (...args: Parameters<typeof real>) =>
      args[0] === path ? Promise.reject(systemError(code)) : real(...args),
    );
  }

  [Symbol.dispose](): void {
    // Restore in reverse order, because replacements may be nested.
    for (const restore of this.restores.reverse()) restore();
    syncBuiltinESMExports();
  }

  private replace(module: object, name: string, replacement: (...args: never[]) => unknown): this {
    const calls = module as Record<string, unknown>;
    const original = calls[name];
    calls[name] = replacement;
    this.restores.push(() => {
      calls[name] = original;
    });
    syncBuiltinESMExports();
    return this;
  }
}

function systemError(code: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`${code}: injected failure`), { code });
}

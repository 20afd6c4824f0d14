import { Readable } from "node:stream";
import type { Bucket, ObjectInfo } from "../src/bucket.ts";

/** Runs one operation of a bucket, and may fail or delay it. */
export type Interceptor = <T>(operation: string, key: string, effect: () => T) => Promise<T>;

/** An object store in memory. Each process gets a `view` of its own. */
export class MemoryStore {
  readonly objects = new Map<string, { readonly bytes: Buffer; readonly version: string }>();
  readonly staged = new Map<string, Buffer>();
  private counter = 0;

  /** The keys and contents of the data files, in the order of a listing. */
  files(): [key: string, content: string][] {
    const keys = [...this.objects.keys()].filter((key) => !key.includes("_mqb/")).sort();
    return keys.map((key) => [key, this.objects.get(key)!.bytes.toString()]);
  }

  view(run: Interceptor = async (_operation, _key, effect) => effect()): Bucket {
    const { objects, staged } = this;
    const nextId = (): string => String(++this.counter);
    const put = (key: string, bytes: Buffer): string => {
      const version = nextId();
      objects.set(key, { bytes, version });
      return version;
    };
    const stat = (key: string): ObjectInfo | undefined => {
      const object = objects.get(key);
      return object && { key, size: object.bytes.length, version: object.version, modifiedMs: 0 };
    };
    return {
      async *list(directory) {
        yield* await run("list", directory, () => [...objects.keys()].sort().map((key) => stat(key)!));
      },
      stat: (key) => run("stat", key, () => stat(key)),
      read: ({ key, version }) =>
        run("read", key, () => {
          if (objects.get(key)?.version !== version) throw new Error("the object has changed");
          return Readable.from([objects.get(key)!.bytes]);
        }),
      write: (key, bytes, ifVersion) =>
        run("write", key, () =>
          ifVersion === undefined || ifVersion === (objects.get(key)?.version ?? null) ? put(key, bytes) : undefined,
        ),
      delete: (key) => run("delete", key, () => void objects.delete(key)),
      staging: () => ({
        async stage(key, content) {
          const parts: Buffer[] = [];
          for await (const part of content.parts()) parts.push(Buffer.from(part));
          return await run("stage", key, () => {
            const token = nextId();
            staged.set(token, Buffer.concat(parts));
            return token;
          });
        },
        publish: (key, token) =>
          run("publish", key, () => {
            if (staged.has(token)) put(key, staged.get(token)!);
            return staged.delete(token);
          }),
        discard: (key, token) => run("discard", key, () => void staged.delete(token)),
        sweep: () => run("sweep", "", () => {}),
      }),
    };
  }
}

import { text } from "node:stream/consumers";
import { errors } from "@mqb/sdk";
import { STATE_FOLDER } from "../bucket.ts";
import { ignoring, statusOf } from "../status.ts";
import type { Storage } from "./storage.ts";

/** A read fails if another process replaces the object between the two requests. */
const READ_ATTEMPTS = 5;

/**
 * A text in the state folder that processes replace by compare-and-set. `value` is the one that was last loaded or stored.
 * If the role may write but not read, `isDenied` is set, and the value exists only in memory.
 */
export class StateFile {
  readonly key: string;
  value: string | undefined;
  isDenied = false;
  private readonly output: Storage;
  private version: string | null = null;

  /** @param name It gets an extension that the patterns for data files do not match. */
  constructor(output: Storage, name: string) {
    this.output = output;
    this.key = `${output.root}${STATE_FOLDER}${name}.state`;
  }

  async load(signal: AbortSignal): Promise<void> {
    if (this.isDenied || (await this.tryRead(signal))) return;
    // S3 denies the request for a missing object to a role that may not list.
    await this.output.bucket.write(this.key, Buffer.alloc(0), null, signal);
    this.isDenied = !(await this.tryRead(signal));
  }

  /** Returns `false`, and loads the present value, if another process has stored one. */
  async store(value: string, signal: AbortSignal): Promise<boolean> {
    if (!this.isDenied) {
      const { bucket, target } = this.output;
      const expected = this.version;
      const version = await bucket.write(this.key, Buffer.from(value), expected, signal);
      if (version === undefined) {
        await this.read(signal);
        if (this.version !== expected) return false;
        throw errors.UNAVAILABLE({ target, reason: `the conditional write of ${this.key} failed` });
      }
      this.version = version;
    }
    this.value = value;
    return true;
  }

  private async tryRead(signal: AbortSignal): Promise<boolean> {
    return (await this.read(signal).then(() => true, ignoring(403))) === true;
  }

  private async read(signal: AbortSignal): Promise<void> {
    const { bucket } = this.output;
    for (let attempt = 1; ; attempt++) {
      const object = await bucket.stat(this.key, signal);
      try {
        const value = object?.size ? await text(await bucket.read(object, 0, object.size, signal)) : undefined;
        if (Buffer.byteLength(value ?? "") !== (object?.size ?? 0)) throw new Error(`${this.key} was read in part`);
        this.value = value;
        this.version = object?.version ?? null;
        return;
      } catch (error) {
        if (attempt === READ_ATTEMPTS || statusOf(error) === 403) throw error;
      }
    }
  }
}

import type { StateStore } from "@mqb/sdk";
import { errors } from "../errors.ts";

/** Stores the current phase of a sequence in the format of mq-bridge: `1 file,kafka`. */
export class Marker {
  private readonly store: StateStore;
  private readonly id: string;
  private readonly kinds: readonly string[];

  constructor(store: StateStore, id: string, kinds: readonly string[]) {
    this.store = store;
    this.id = id;
    this.kinds = kinds;
  }

  /**
   * Returns the stored phase index, if any.
   * @throws A `config` error if it was stored for a different endpoint list.
   */
  async read(): Promise<number | undefined> {
    const [entry] = await this.store.getMany([this.key]);
    if (!entry) return undefined;
    const text = Buffer.from(entry.value).toString("utf8");
    const [, digits, stored] = /^(\d+) (\S+)$/.exec(text) ?? [];
    if (digits === undefined || stored === undefined) throw errors.SEQUENCE_MARKER({ id: this.id, text });
    const kinds = this.kinds.join(",");
    if (stored !== kinds) throw errors.SEQUENCE_MISMATCH({ id: this.id, stored, configured: kinds });
    const phase = Number(digits);
    if (phase >= this.kinds.length) throw errors.SEQUENCE_MARKER({ id: this.id, text });
    return phase;
  }

  async write(phase: number): Promise<void> {
    await this.store.putMany([{ key: this.key, value: Buffer.from(`${phase} ${this.kinds.join(",")}`) }]);
  }

  async clear(): Promise<void> {
    await this.store.deleteMany([this.key]);
  }

  close(): Promise<void> {
    return this.store.close();
  }

  private get key(): string {
    return `sequence:${this.id}`;
  }
}

import { createHash } from "node:crypto";
import {
  asBuffer,
  type Clock,
  type MessageBatch,
  Mutex,
  type StateEntry,
  type StateStore,
  type StateWrite,
} from "@mqb/sdk";
import { KeyKind } from "../key/hash.ts";
import { KeyReader } from "../key/reader.ts";
import type { Env, KeyConfig } from "../key/template.ts";

/** How long a key stays reserved without renewal. */
export const CLAIM_MS = 5000;
const CLAIMED = Buffer.from("claimed");
const SEEN = new Uint8Array(0);

/** The keys that one delivery has reserved, with their store versions. */
export interface Claim {
  readonly keys: readonly string[];
  /** Undefined for a key that another process has taken over. */
  versions: (string | undefined)[];
  /** The indices of the keys that were stored before the claim was settled. They are no longer held. */
  readonly early: Set<number>;
  /** When the reservation expires. */
  until: number;
  /** Serializes the operations on this claim. */
  readonly mutex: Mutex;
}

/** The state of a key in the store. */
type KeyState = "seen" | "claimed" | "absent";

/** Keys in a store shared with other processes: reserved while a message is in flight, then stored. */
export class Claims {
  private readonly store: StateStore;
  private readonly clock: Clock;

  constructor(store: StateStore, clock: Clock) {
    this.store = store;
    this.clock = clock;
  }

  /** Reserves the free keys and returns the state of the others. */
  async reserve(keys: readonly string[]): Promise<{ claim: Claim; others: ReadonlyMap<string, KeyState> }> {
    const until = this.clock.now() + CLAIM_MS;
    const results = await this.store.putMany(
      keys.map((key) => ({ key, value: CLAIMED, expectedVersion: null, expiresAt: until })),
    );
    const reservedKeys: string[] = [];
    const versions: string[] = [];
    const others = new Map<string, KeyState>();
    for (let i = 0; i < keys.length; i++) {
      const result = results[i]!;
      if (result.type === "written") {
        reservedKeys.push(keys[i]!);
        versions.push(result.version);
      } else others.set(keys[i]!, stateOf(result.current));
    }
    return { claim: { keys: reservedKeys, versions, early: new Set(), until, mutex: new Mutex() }, others };
  }

  async getStates(keys: readonly string[]): Promise<ReadonlyMap<string, KeyState>> {
    const found = await this.store.getMany(keys);
    return new Map(keys.map((key, i) => [key, stateOf(found[i])]));
  }

  /** Extends a reservation. Returns how many keys were taken over. */
  renew(claim: Claim): Promise<number> {
    return claim.mutex.run(async () => {
      const until = this.clock.now() + CLAIM_MS;
      const held = heldIndices(claim);
      const results = await this.store.putMany(held.map((i) => write(claim, i, CLAIMED, until)));
      let lost = 0;
      for (const [n, i] of held.entries()) {
        const result = results[n]!;
        claim.versions[i] = result.type === "written" ? result.version : undefined;
        if (result.type === "conflict") lost++;
      }
      claim.until = until;
      return lost;
    });
  }

  /** Stores the keys of the messages that have finished before the others of their claim, which stay reserved. */
  acceptEarly(claim: Claim, isFinished: (index: number) => boolean, expiresAt: number): Promise<void> {
    return claim.mutex.run(async () => {
      const accepted = heldIndices(claim).filter(isFinished);
      if (accepted.length === 0) return;

      const results = await this.store.putMany(accepted.map((i) => write(claim, i, SEEN, expiresAt)));
      for (const [n, i] of accepted.entries()) {
        claim.early.add(i);
        if (results[n]?.type === "conflict") claim.versions[i] = undefined;
      }
    });
  }

  /** Stores the accepted keys and releases the others. Returns how many were taken over. */
  settle(claim: Claim, failed: Uint8Array | undefined, expiresAt: number): Promise<number> {
    return claim.mutex.run(async () => {
      const held = heldIndices(claim);
      const lost = claim.versions.filter((version) => version === undefined).length;
      const accepted = failed ? held.filter((i) => failed[i] !== 1) : held;
      const writes = accepted.map((i) => write(claim, i, SEEN, expiresAt));
      if (failed) for (const i of held) if (failed[i] === 1) writes.push(write(claim, i, SEEN, 0));
      const results = writes.length > 0 ? await this.store.putMany(writes) : [];
      return lost + results.filter((result) => result.type === "conflict").length;
    });
  }

  close(): Promise<void> {
    return this.store.close();
  }
}

function heldIndices({ versions, early }: Claim): number[] {
  const held: number[] = [];
  for (let i = 0; i < versions.length; i++) if (versions[i] !== undefined && !early.has(i)) held.push(i);
  return held;
}

/** A compare-and-set, so that a paused process cannot overwrite a newer claim. */
function write(claim: Claim, at: number, value: Uint8Array, expiresAt: number): StateWrite {
  return { key: claim.keys[at]!, value, expectedVersion: claim.versions[at]!, expiresAt };
}

function stateOf(entry: StateEntry | undefined): KeyState {
  if (!entry) return "absent";
  return Buffer.from(entry.value).equals(CLAIMED) ? "claimed" : "seen";
}

/** The width of mq-bridge's key column. */
const MAX_LENGTH = 255;

/** Computes keys in mq-bridge's database format: the key's bytes in hex. */
export class KeyEncoder {
  /** How many messages of the last batch lacked a value and used their id. */
  keyless = 0;
  private readonly reader: KeyReader;
  private last = "";

  constructor(key: KeyConfig | undefined, env: Env) {
    const hash = (bytes: Uint8Array, start: number, end: number, keyKind: number): void => {
      this.last = textOf(asBuffer(bytes).subarray(start, end), keyKind);
    };
    this.reader = new KeyReader(key, { hash }, env);
  }

  encode(batch: MessageBatch): string[] {
    this.keyless = 0;
    this.reader.begin(batch);
    return Array.from({ length: batch.length }, (_, at) => {
      if (!this.reader.read(at)) this.keyless++;
      return this.last;
    });
  }
}

function textOf(bytes: Buffer, keyKind: number): string {
  if (keyKind === KeyKind.id) return bytes.toString("latin1").replaceAll("-", "");
  // The prefixes are not hex, so these cannot collide with other keys.
  if (keyKind === KeyKind.list) return `list:${hashOf(bytes)}`;
  return 2 * bytes.length <= MAX_LENGTH ? bytes.toString("hex") : `long:${hashOf(bytes)}`;
}

function hashOf(bytes: Buffer): string {
  return createHash("sha256").update(bytes).digest("hex");
}

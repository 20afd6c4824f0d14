import { findMqbError, isMap, type StateStore, tryParseJson } from "@mqb/core/plugin";
import { storeErrors } from "./errors.ts";

/** For code that tolerates or retries the other failures of a store: throws if one of `storeErrors` caused `error`. */
export function rethrowFormatError(error: unknown): void {
  const found = findMqbError(error, ({ code }) => Object.values(storeErrors).some((row) => row.code === code));
  if (found) throw found;
}

/**
 * The version of something that mqb stores and reads back. Check it before the first write, including that of a lease.
 * Raise it when an older release would misread the new content, and keep reading the fixtures in `tests/upgrades`.
 *
 * In every method, `store` names the state for the user, such as `the state file /data/position.json`.
 */
export class StoredFormat {
  readonly version: number;

  constructor(version: number) {
    this.version = version;
  }

  /**
   * A layout that is shared with mq-bridge has no field for a version. Each version after the first instead adds a key,
   * column, index or file named `mqb_format_N`, and keeps the earlier ones. This is the name that the next version adds.
   */
  get nextMarker(): string {
    return `mqb_format_${this.version + 1}`;
  }

  /** @param found A number or its digits. `undefined` stands for version 1. */
  check(store: string, found: unknown = 1): void {
    const version = Number(found);
    if (!Number.isInteger(version) || version < 1) throw storeErrors.HEADER_LOST({ store });
    if (version > this.version) throw storeErrors.NEWER({ store, found: version, supported: this.version });
  }

  /** @param hasNextMarker Whether the store has something named `nextMarker`. */
  checkMarker(store: string, hasNextMarker: boolean): void {
    if (hasNextMarker) this.check(store, this.version + 1);
  }

  /** Looks for `nextMarker` among the keys that start with `prefix`. */
  async checkEntries(store: string, entries: StateStore, prefix = ""): Promise<void> {
    const [marker] = await entries.getMany([prefix + this.nextMarker]);
    this.checkMarker(store, marker !== undefined);
  }

  /** Returns a JSON object that starts with the version. */
  stringify(record: object): string {
    return JSON.stringify({ mqb_format: this.version, ...record });
  }

  /**
   * Reverses `stringify`.
   * @param required The members that tell the record from other JSON. Their values are not checked.
   */
  parse<T extends object>(store: string, text: string, required: readonly string[] = ["mqb_format"]): T {
    const parsed = tryParseJson(text);
    if (!isMap(parsed)) throw storeErrors.HEADER_LOST({ store });

    const { mqb_format: version, ...record } = parsed;
    this.check(store, version);
    if (!required.every((member) => member in parsed)) throw storeErrors.HEADER_LOST({ store });
    return record as T;
  }
}

import { findMqbError, isMap, type StateStore, tryParseJson } from "@mqb/core/plugin";
import { storeErrors } from "../errors.ts";

/** For code that tolerates or retries the other failures of a store: throws if one of `storeErrors` caused `error`. */
export function rethrowFormatError(error: unknown): void {
  const found = findMqbError(error, ({ code }) => Object.values(storeErrors).some((row) => row.code === code));
  if (found) throw found;
}

/**
 * The version of something that a plugin stores and reads back. It keeps an older release from overwriting the state of a newer one.
 * Check it before the first write, including that of a lease. Raise it when an older release would misread the new content.
 *
 * In every method, `store` names the state for the user, such as `the state file /data/position.json`.
 *
 * @example
 * const FORMAT = new StoredFormat(1);
 * await writeFile(path, FORMAT.stringify({ offset: 7 }));
 * const { offset } = FORMAT.parse<{ offset: number }>(`the state file ${path}`, await readFile(path, "utf8"));
 */
export class StoredFormat {
  /** The version that this release writes, starting at 1. It also accepts all earlier ones. */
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

  /**
   * Checks a version that was read from the store.
   * @param found A number or its digits. Default: 1.
   * @throws `MQB_STORE_NEWER` if it is above `version`, and `MQB_STORE_HEADER_LOST` if it is not a positive integer.
   */
  check(store: string, found: unknown = 1): void {
    const version = Number(found);
    if (!Number.isInteger(version) || version < 1) throw storeErrors.HEADER_LOST({ store });
    if (version > this.version) throw storeErrors.NEWER({ store, found: version, supported: this.version });
  }

  /**
   * Checks a layout that has no field for a version.
   * @param hasNextMarker Whether the store has something named `nextMarker`.
   * @throws `MQB_STORE_NEWER` if it has.
   */
  checkMarker(store: string, hasNextMarker: boolean): void {
    if (hasNextMarker) this.check(store, this.version + 1);
  }

  /**
   * Checks a state store whose keys start with `prefix`, which is empty by default.
   * @throws `MQB_STORE_NEWER` if it has the key `prefix + nextMarker`.
   */
  async checkEntries(store: string, entries: StateStore, prefix = ""): Promise<void> {
    const [marker] = await entries.getMany([prefix + this.nextMarker]);
    this.checkMarker(store, marker !== undefined);
  }

  /** Serializes a record as JSON, with the version in its first field, `mqb_format`. */
  stringify(record: object): string {
    return JSON.stringify({ mqb_format: this.version, ...record });
  }

  /**
   * Reverses `stringify`. It does not validate the record's values.
   * @param required The fields that tell the record from other JSON. Default: `mqb_format`.
   * @throws `MQB_STORE_NEWER` for a newer version, and `MQB_STORE_HEADER_LOST` if the text is not such a record.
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

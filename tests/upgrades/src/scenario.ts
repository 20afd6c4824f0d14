import assert from "node:assert/strict";
import type { Installation, Snapshot } from "./installation.ts";
import type { Servers } from "./servers.ts";

export const BEFORE_UPGRADE = [1, 2, 3];
export const AFTER_UPGRADE = [4, 5, 6];

/** Returns the entries that a newer release would have written. */
export type Raise = (snapshot: Snapshot) => Snapshot;

/** A job that gets three messages before an upgrade, and three more after it. */
export interface Scenario {
  readonly servers?: readonly (keyof Servers)[];
  /** The one release that can store this state, because later ones lack the feature. */
  readonly onlyIn?: string;
  /** The only route of `mqb.yaml`. The fixture includes that file, so later releases must accept it too. */
  readonly route?: object;
  /** The arguments of the command that does the job and exits. */
  readonly command: string;
  /** Adds messages to the source. */
  feed(installation: Installation, ids: readonly number[]): unknown;
  /** Creates the state for the fixture. Default: runs `command`. */
  record?(installation: Installation): Promise<unknown>;
  /** Recreates what a fixture cannot contain, such as a replication slot. */
  afterRestore?(installation: Installation): Promise<unknown>;
  /** Continues after the upgrade. Default: runs `command`. */
  resume?(installation: Installation): Promise<unknown>;
  /** The ids in the target. In the end, they must be 1 to 6. */
  delivered(installation: Installation): number[] | Promise<number[]>;
  /** How to raise the version of each format that the job stores. */
  readonly formats: Readonly<Record<string, Raise>>;
  /** The files and objects that must not lose their header. */
  readonly headers?: readonly RegExp[];
  /** Further commands that must reject such a store. */
  readonly maintenance?: readonly string[];
  /** Other stores of the job, which it may use before it reads the rejected one. */
  readonly mayChange?: RegExp;
}

/** Changes the entries whose keys match. */
export function edit(keys: RegExp, change: (content: string) => string): Raise {
  return (snapshot) => {
    const matching = Object.entries(snapshot).filter(([key]) => keys.test(key));
    const changed = matching.map(([key, content]) => [key, change(content)] as const);
    assert(
      changed.some(([key, content]) => content !== snapshot[key]),
      `no entry like ${keys} was changed`,
    );
    return Object.fromEntries(changed);
  };
}

/** Raises the number after each occurrence of a field's name, however the dump has quoted it. */
export function raiseField(keys: RegExp, field = "mqb_format", by = 1): Raise {
  const version = new RegExp(`(?<=${field}\\D{1,20})\\d+`, "g");
  return edit(keys, (content) => content.replace(version, (digits) => String(Number(digits) + by)));
}

/** Adds the marker of the next version to a state file, which is a document or a log. */
export function raiseStateFile(keys: RegExp): Raise {
  return edit(keys, (text) => text.replace(/^\{("mqb_format_2":"[^"]*")?/, '{"mqb_format_2":"","mqb_format_3":"",'));
}

export function raiseByte(keys: RegExp, offset: number): Raise {
  return edit(
    keys,
    (content) =>
      content.slice(0, offset) + String.fromCharCode(content.charCodeAt(offset) + 1) + content.slice(offset + 1),
  );
}

export function thenRun(keys: RegExp, statement: string): Raise {
  return edit(keys, (statements) => `${statements};${statement}`);
}

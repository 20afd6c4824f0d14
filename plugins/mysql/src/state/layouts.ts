import { randomUUID } from "node:crypto";
import type { StateWrite } from "@mqb/sdk";
import { aggregateText, dedupEntry, dedupNumber, expiredDedup, positionText, positionVersion } from "@mqb/sql/unstable";
import type { Cell } from "../client/session.ts";
import { bytesLiteral, textLiteral } from "../literal.ts";
import { POSITION_COLUMNS } from "./positions.ts";

/** The entry that a row stores. */
export interface State {
  readonly value: Uint8Array;
  readonly version: string;
  readonly expiresAt?: number;
}

/** The columns of a state table and their conversions. */
export interface Layout {
  readonly create: string;
  readonly key: string;
  readonly columns: readonly string[];
  /** The column values of a placeholder row. */
  readonly placeholder: readonly string[];
  /** Whether an expired row keeps its version. */
  readonly keepsExpiredVersion: boolean;
  /** The condition for the expired rows that are deleted periodically. `at` is the expiry column. */
  readonly expired?: (at: string, now: number) => string;
  /** Returns `undefined` for a placeholder row. */
  state(cells: readonly Cell[]): State | undefined;
  /** Returns the column literals for a write, and the resulting state. */
  encode(
    write: StateWrite,
    current: State | undefined,
  ): { readonly literals: readonly string[]; readonly state: State };
}

/** The general layout. Keys are compared as bytes. */
export const ENTRIES: Layout = {
  create:
    "`state_key` VARBINARY(2048) PRIMARY KEY, `value` LONGBLOB NOT NULL, `version` VARCHAR(36) NOT NULL, `expires_at` BIGINT",
  key: "`state_key`",
  columns: ["`value`", "`version`", "`expires_at`"],
  placeholder: ["''", "''", "NULL"],
  keepsExpiredVersion: false,
  state([value, version, expires]) {
    if (String(version) === "") return undefined;
    const state = { value: Buffer.from(value!), version: String(version) };
    return expires == null ? state : { ...state, expiresAt: Number(expires) };
  },
  encode({ value, expiresAt }) {
    const version = randomUUID();
    const expires = expiresAt === undefined ? undefined : Math.floor(expiresAt);
    return {
      literals: [bytesLiteral(value), textLiteral(version), expires === undefined ? "NULL" : String(expires)],
      state: { value, version, ...(expires === undefined ? {} : { expiresAt: expires }) },
    };
  },
};

/** mq-bridge's layout for deduplication keys and their expiry. */
export const DEDUP: Layout = {
  create: "`dedup_key` VARCHAR(255) PRIMARY KEY, `expire_at` BIGINT NOT NULL",
  key: "`dedup_key`",
  columns: ["`expire_at`"],
  placeholder: ["0"],
  keepsExpiredVersion: true,
  expired(at, now) {
    const { seconds, claim } = expiredDedup(now);
    return `(${at} BETWEEN 0 AND ${seconds} OR ${at} BETWEEN ${claim + 1n} AND -1)`;
  },
  state: ([number]) => (String(number) === "0" ? undefined : dedupEntry("", BigInt(String(number)))),
  encode(write) {
    const number = dedupNumber(write);
    return { literals: [String(number)], state: dedupEntry("", number) };
  },
};

/** mq-bridge's layout for source positions. The version of a value is its hash. */
export const POSITIONS: Layout = {
  create: POSITION_COLUMNS,
  key: "`cursor_id`",
  columns: ["`last_value`"],
  placeholder: ["NULL"],
  keepsExpiredVersion: false,
  state([text]) {
    if (text == null) return undefined;
    const value = Buffer.from(text);
    return { value, version: positionVersion(value) };
  },
  encode(write) {
    const text = positionText(write);
    return { literals: [textLiteral(text)], state: POSITIONS.state([text])! };
  },
};

/** Aggregate states, with the same columns as in other databases. Keys are bytes, and the version counts the writes. */
export const AGGREGATE: Layout = {
  create:
    "`agg_key` VARBINARY(2048) PRIMARY KEY, `state` LONGTEXT CHARACTER SET utf8mb4 NOT NULL, `version` BIGINT NOT NULL",
  key: "`agg_key`",
  columns: ["`state`", "`version`"],
  placeholder: ["''", "0"],
  keepsExpiredVersion: false,
  state: ([text, version]) =>
    String(version) === "0" ? undefined : { value: Buffer.from(text!), version: String(version) },
  encode(write, current) {
    const version = String(BigInt(current?.version ?? 0) + 1n);
    return { literals: [textLiteral(aggregateText(write)), version], state: { value: write.value, version } };
  },
};

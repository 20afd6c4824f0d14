import type { CheckContext, InputCapabilities, OpenContext } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { check } from "../src/check/check.ts";
import { type SqlxConfig, sqlxSchema } from "../src/options/config.ts";
import type { ChangeCapture, ChangeSettings } from "../src/contract/change-capture.ts";
import { sqlx } from "../src/endpoint.ts";

const opened: ChangeSettings[] = [];
const changes = {
  check: () => [],
  open: (settings: ChangeSettings) => {
    opened.push(settings);
    return Promise.reject(new Error("opened"));
  },
} as unknown as ChangeCapture;
const driver = { dialect: { name: "postgres", formatsValues: true }, validateUrl: () => undefined, changes };
const config = (more: Readonly<Record<string, unknown>>): SqlxConfig =>
  sqlxSchema.parse({ url: "postgres://u@h/d", table: "s.t", publication: "p", ...more });

function codes(more: Readonly<Record<string, unknown>>, own: object = driver): string[] {
  const at = { side: "input", service: () => own } as unknown as CheckContext;
  return check(config(more), at).map(({ level, path, code }) => `${level} ${path.join(".")} ${code}`);
}

describe("an input with a publication", () => {
  it("needs no cursor column and logs no warning", () => {
    expect(codes({ slot_name: "s", create_publication: true, source_metadata: true })).toEqual([]);
  });

  it.each([
    { cursor_column: "id" },
    { cursor_id: "c" },
    { checkpoint_store: "file:///c" },
    { delete_after_read: true },
    { select_query: "SELECT 1" },
  ])("reads no table: %j", (more) => {
    expect(codes(more)).toEqual([`error ${Object.keys(more)[0]} MQB_INVALID_CONFIG`]);
  });

  it("reports options that have no effect", () => {
    expect(codes({ max_connections: 3, polling_interval_ms: 5 })).toEqual([
      "note polling_interval_ms MQB_CONFIG_NO_EFFECT",
      "note max_connections MQB_CONFIG_NO_EFFECT",
    ]);
  });

  it("is rejected if the database has no publications", () => {
    const { changes: _, ...without } = driver;
    expect(codes({}, { ...without, dialect: { name: "mysql" } })).toEqual(["error publication MQB_INVALID_CONFIG"]);
  });

  it("is required by slot_name and create_publication", () => {
    expect(codes({ publication: null, cursor_column: null, slot_name: "s", create_publication: true })).toEqual([
      "error slot_name MQB_INVALID_CONFIG",
      "error create_publication MQB_INVALID_CONFIG",
    ]);
  });

  it("passes its settings to the CDC source", async () => {
    const more = { username: "n", password: "w", slot_name: "s", create_publication: true, timestamps: "rfc3339" };
    const context = { service: () => driver } as unknown as OpenContext;
    await expect(sqlx.input!.open(config(more), context)).rejects.toThrow("opened");
    expect(opened).toEqual([
      {
        url: "postgres://u@h/d",
        username: "n",
        password: "w",
        table: "s.t",
        publication: "p",
        slotName: "s",
        createPublication: true,
        sourceMetadata: false,
        values: { timestamps: "rfc3339" },
      },
    ]);
  });

  it("has stable ids and a durable position, and resumes with its own slot", () => {
    const capabilities = sqlx.input!.capabilities as (one: SqlxConfig, context: object) => InputCapabilities;
    expect(capabilities(config({}), {})).toMatchObject({
      stableIds: true,
      positions: "replayable",
      orderedCommit: true,
    });
    const written = { url: "postgres://u@h/d", table: "t", publication: "p" };
    expect(sqlx.commands!.resume!(written, "Copy-1")).toEqual({ ...written, slot_name: "mqb_copy_1" });
  });
});

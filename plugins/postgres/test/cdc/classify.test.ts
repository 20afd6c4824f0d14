import { silentLogger } from "@mqb/core/plugin";
import { FakeClock } from "@mqb/testkit";
import type pg from "pg";
import { expect, it } from "vitest";
import { classifyCdcError } from "../../src/cdc/server/classify.ts";
import { checkServer } from "../../src/cdc/server/server.ts";
import { createSlot } from "../../src/cdc/server/slot.ts";

const TARGET = "postgres://h:5432/d";

/** A fake server with one response for every query. */
function answering(answer: () => unknown): pg.Client {
  return { query: async () => answer() } as unknown as pg.Client;
}

function saying(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}

it.each(["replica", "minimal"])("rejects a server with wal_level %s and names the remedy", async (level) => {
  await expect(
    checkServer(
      answering(() => ({ rows: [[level]] })),
      TARGET,
    ),
  ).rejects.toMatchObject({
    code: "MQB_POSTGRES_WAL_LEVEL",
    kind: "config",
    message: expect.stringContaining(`wal_level ${level}`),
    hint: expect.stringContaining("ALTER SYSTEM SET wal_level = logical"),
  });
  await checkServer(
    answering(() => ({ rows: [["logical"]] })),
    TARGET,
  );
});

it.each([
  ["53400", "all replication slots are in use", "MQB_POSTGRES_SLOT_LIMIT", "config", "max_replication_slots"],
  ["42501", "must be superuser or replication role", "MQB_POSTGRES_PERMISSION_DENIED", "config", "REPLICATION"],
])("reports a failed slot creation with a remedy: %s", async (code, words, ours, kind, remedy) => {
  const making = createSlot(
    answering(() => {
      throw saying(code, words);
    }),
    { slot: "orders", exports: false },
    TARGET,
    { clock: new FakeClock(), log: silentLogger },
  );
  await expect(making).rejects.toMatchObject({
    code: ours,
    kind,
    message: expect.stringContaining(words),
    hint: expect.stringContaining(remedy),
  });
});

it.each([
  ["of which the server has removed changes", "55000", 'can no longer get changes from replication slot "orders"'],
  ["that exceeded what may be kept", "55000", "This slot has been invalidated because it exceeded the maximum size."],
])("a slot %s ends the route with a remedy", (_, code, words) => {
  expect(classifyCdcError(saying(code, words), TARGET, "orders")).toMatchObject({
    code: "MQB_POSTGRES_SLOT_INVALIDATED",
    kind: "permanent",
    hint: expect.stringContaining("capture_all"),
  });
});

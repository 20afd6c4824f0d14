import { silentLogger } from "@mqb/core/plugin";
import { FakeClock } from "@mqb/testkit";
import type pg from "pg";
import { expect, it } from "vitest";
import { classifyCdcError } from "../../src/cdc/server/classify.ts";
import { checkServer } from "../../src/cdc/server/server.ts";
import { createSlot } from "../../src/cdc/server/slot.ts";

const TARGET = "postgres://h:5432/d";

/** A fake server with one response for every query. */
function fakeClient(respond: () => unknown): pg.Client {
  return { query: async () => respond() } as unknown as pg.Client;
}

function serverError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}

it.each(["replica", "minimal"])("rejects a server with wal_level %s and names the remedy", async (level) => {
  await expect(
    checkServer(
      fakeClient(() => ({ rows: [[level]] })),
      TARGET,
    ),
  ).rejects.toMatchObject({
    code: "MQB_CDC_SETTING",
    kind: "config",
    message: expect.stringContaining(`wal_level ${level}`),
    hint: expect.stringContaining("ALTER SYSTEM SET wal_level = logical"),
  });
  await checkServer(
    fakeClient(() => ({ rows: [["logical"]] })),
    TARGET,
  );
});

it.each([
  ["53400", "all replication slots are in use", "MQB_POSTGRES_SLOT_LIMIT", "config", "max_replication_slots"],
  ["42501", "must be superuser or replication role", "MQB_CDC_PERMISSION_DENIED", "config", "REPLICATION"],
])("reports a failed slot creation with a remedy: %s", async (code, text, expectedCode, kind, remedy) => {
  const creating = createSlot(
    fakeClient(() => {
      throw serverError(code, text);
    }),
    { slot: "orders", exports: false },
    TARGET,
    { clock: new FakeClock(), log: silentLogger },
  );
  await expect(creating).rejects.toMatchObject({
    code: expectedCode,
    kind,
    message: expect.stringContaining(text),
    hint: expect.stringContaining(remedy),
  });
});

it.each([
  ["whose changes the server has removed", "55000", 'can no longer get changes from replication slot "orders"'],
  ["that exceeded its size limit", "55000", "This slot has been invalidated because it exceeded the maximum size."],
])("a slot %s ends the route with a remedy", (_, code, text) => {
  expect(classifyCdcError(serverError(code, text), TARGET, "orders")).toMatchObject({
    code: "MQB_POSTGRES_SLOT_INVALIDATED",
    kind: "permanent",
    hint: expect.stringContaining("capture_all"),
  });
});

import { describe, it } from "vitest";
import { connectionSuite, unprivilegedSuite } from "../../../sql/test/connection-suite.ts";
import { suspendBeforeWrite, suspendInLeaseWrite, suspendInSnapshot, suspendInTransaction } from "./takeover.ts";

const TIMEOUT_MS = 240_000;

describe.each(["postgres", "mariadb", "sqlite"] as const)("a suspended leader that writes to %s", (server) => {
  describe.each(["table", "database"] as const)("a mirror of a %s", (kind) => {
    it("does not write its batch in flight", () => suspendBeforeWrite(server, { kind }), TIMEOUT_MS);
    it("does not continue its snapshot", () => suspendInSnapshot(server, { kind }), TIMEOUT_MS);
    if (server !== "sqlite") it("loses its open transaction", () => suspendInTransaction(server, { kind }), TIMEOUT_MS);
  });
  if (server !== "sqlite") it("does not keep its lease locked", () => suspendInLeaseWrite(server), TIMEOUT_MS);
});

describe("a reserved connection to MySQL 8.4", () => {
  connectionSuite("mysql8");
  unprivilegedSuite("mysql8");
});

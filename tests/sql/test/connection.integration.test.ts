import { describe } from "vitest";
import { connectionSuite, unprivilegedSuite } from "./connection-suite.ts";
import { serverUrl } from "./databases.ts";

describe.each(["postgres", "mariadb"] as const)("a reserved connection to %s", (server) => {
  connectionSuite(server);
  unprivilegedSuite(server);
});

describe("a reserved connection to SQLite", () => connectionSuite("sqlite"));

describe("a reserved connection through PgBouncer in transaction mode", () =>
  connectionSuite("postgres", ({ name }) => serverUrl("pgbouncer_transaction", name)));

import { describe } from "vitest";
import { lockServer } from "../../../scripts/testing/server-control.ts";
import { testOpenTransaction, testStalledScan } from "./locks-suite.ts";

describe("with a long transaction", () => {
  lockServer("postgres-spare");
  testOpenTransaction("postgres_spare", "postgres_spare");
});

testStalledScan("mariadb");

import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import { connectorOn } from "./connector.ts";

const url = process.env["MQB_TEST_CLICKHOUSE_SPARE_URL"] ?? "http://mqb:test-password@127.0.0.1:28124";

async function services(...verbs: string[]): Promise<void> {
  const script = fileURLToPath(new URL("../../../scripts/services", import.meta.url));
  for (const verb of verbs) await promisify(execFile)(script, [verb, "clickhouse-spare"]);
}

const connector = connectorOn(url, { restart: () => services("restart"), kill: () => services("kill", "up") });
testConnector({ describe, it }, { ...connector, subset: "restart" });

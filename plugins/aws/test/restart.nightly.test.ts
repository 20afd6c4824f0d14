import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import { queueFixture, Server, SUBJECT } from "./servers.ts";

const SERVICES = fileURLToPath(new URL("../../../scripts/services", import.meta.url));

async function services(...verbs: string[]): Promise<void> {
  for (const verb of verbs) await promisify(execFile)(SERVICES, [verb, "elasticmq-spare"]);
}

const fixture = {
  ...queueFixture(new Server("MQB_TEST_ELASTICMQ_SPARE_URL"), { VisibilityTimeout: "5" }),
  restart: () => services("restart"),
  kill: () => services("kill", "up"),
};
testConnector({ describe, it }, { ...SUBJECT, fixture, subset: "restart" });

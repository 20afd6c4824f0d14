import { testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import { lockServer } from "../../../scripts/testing/server-control.ts";
import { connectorOn } from "./connector.ts";
import { withKafka } from "./server.ts";

const SPARE_URL = process.env["MQB_TEST_KAFKA_SPARE_URL"] ?? "127.0.0.1:28192";

await withKafka(() => {
  const spare = lockServer("kafka-spare");
  testConnector({ describe, it }, { subset: "restart", ...connectorOn(SPARE_URL, spare) });
});

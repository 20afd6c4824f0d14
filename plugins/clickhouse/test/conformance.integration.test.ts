import { testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import { connectorOn } from "./connector.ts";
import { URL_MAIN } from "./servers.ts";

testConnector({ describe, it }, connectorOn(URL_MAIN));

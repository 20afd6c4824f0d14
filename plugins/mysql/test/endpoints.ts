import { sqlEndpoints } from "../../../packages/sql/test/endpoints.ts";
import plugin from "../src/index.ts";

export const { send, read, lookUp, readEveryWay, describedTypes } = sqlEndpoints(plugin);

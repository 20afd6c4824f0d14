import type { SchemeDefinition } from "@mqb/core/plugin";
import { paramsOf, rejectBody } from "./params.ts";

/** `null:` */
export const nullScheme: SchemeDefinition = {
  endpoint: "null",
  ownParams: true,
  config(uri) {
    rejectBody(uri);
    paramsOf(uri, []);
    return {};
  },
  uri: () => ({ scheme: "null", body: "", params: [] }),
};

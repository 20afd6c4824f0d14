/** Building blocks for mqb connectors and middlewares. */

export * from "@mqb/core/plugin";
export * from "./change-event.ts";

export type * from "./config-types.ts";
export { errors } from "./errors.ts";
export { default } from "./plugin.ts";

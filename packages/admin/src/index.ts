/** The operations of a host over HTTP, with an event stream, metrics, probes and the web console. */

export { type AdminOptions, type AdminServer, startAdminServer } from "./server.ts";

/** Serves the operations of a host as tools of the Model Context Protocol. */
import { API_VERSION, definePlugin } from "@mqb/sdk";
import { createServer } from "./server.ts";

export { type HttpOptions, type HttpServer, serveHttp } from "./http.ts";
export { type McpOptions, McpService } from "./service.ts";
export { serveStdio } from "./stdio.ts";

/** Enables `mqb mcp`. */
export default definePlugin({ name: "@mqb/mcp", apiVersion: API_VERSION, services: { mcp: createServer } });

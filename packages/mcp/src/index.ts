/** Serves the operations of a host as tools of the Model Context Protocol. */

export { type HttpOptions, type HttpServer, serveHttp } from "./http.ts";
export { type McpOptions, McpService } from "./service.ts";
export { serveStdio } from "./stdio.ts";

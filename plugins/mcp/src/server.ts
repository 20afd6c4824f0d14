import type { Host, McpServer } from "@mqb/host";
import { type HttpServer, serveHttp } from "./http.ts";
import { type McpOptions, McpService } from "./service.ts";
import { serveStdio } from "./stdio.ts";

export function createServer(host: Host, { readOnly }: Pick<McpOptions, "readOnly">): McpServer {
  const service = new McpService(host, { version: host.version, readOnly });
  let listener: HttpServer | undefined;

  return {
    serveStdio: (onDisconnect) => serveStdio(service, onDisconnect),
    async serveHttp(address, token) {
      listener = await serveHttp(service, { address, token });
      return listener.url;
    },
    async close() {
      await listener?.close();
      await service.cancelCalls();
    },
  };
}

import type { Tool } from "@modelcontextprotocol/sdk/types.js";
import type { Operation } from "@mqb/host";
import * as z from "zod";

/** The operations whose tools have another name, mostly the one that mq-bridge uses. */
const TOOL_NAMES: Readonly<Record<string, string>> = {
  route_create: "start_route",
  routes_list: "list_routes",
  route_wait: "wait_route",
  route_remove: "stop_route",
  route_start: "restart_route",
  route_pause: "pause_route",
  route_resume: "resume_route",
  to_cli: "generate_cli_command",
  instances: "bridge_status",
  plugins_info: "get_schema",
};

/** Results that are too large for a model, and operations that duplicate a tool or would replace its routes. */
const OMITTED = ["config_schema", "describe", "metrics", "route_stop", "config_apply", "config_reload"];

/** The operations by tool name. Read-only mode also omits those with which a client could read any file or variable. */
export function selectTools(operations: readonly Operation[], readOnly: boolean): ReadonlyMap<string, Operation> {
  const selected = operations.filter(
    ({ name, mutates, privileged }) => !OMITTED.includes(name) && !(readOnly && (mutates || privileged)),
  );
  return new Map(selected.map((operation) => [TOOL_NAMES[operation.name] ?? operation.name, operation]));
}

export function describeTool(name: string, { description, input, mutates }: Operation): Tool {
  const { $schema: _, ...schema } = z.toJSONSchema(input, { io: "input" });
  return { name, description, inputSchema: schema as Tool["inputSchema"], annotations: { readOnlyHint: !mutates } };
}

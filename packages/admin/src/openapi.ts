import type { Operation } from "@mqb/host";

export const API = "/api/v1";

const ERROR_SCHEMA = {
  type: "object",
  required: ["error"],
  properties: {
    error: {
      type: "object",
      required: ["code", "message"],
      properties: { code: { type: ["string", "null"] }, message: { type: "string" }, hint: { type: "string" } },
    },
  },
};

const EVENTS = {
  operationId: "events",
  summary: "Stream server-sent events: `history` once, then `status` every second",
  responses: { 200: { description: "An event stream", content: { "text/event-stream": {} } } },
};

const SESSION_SCHEMA = { type: "object", required: ["read_only"], properties: { read_only: { type: "boolean" } } };
const SESSION = {
  operationId: "session",
  summary: "Return whether the token of this request is the read-only one",
  responses: { 200: { description: "The access", content: { "application/json": { schema: SESSION_SCHEMA } } } },
};

const ADDRESSES = { "application/json": { schema: { type: "array", items: { type: "string" } } } };
const REPLICAS = {
  operationId: "replicas",
  summary: "List the replicas. Add ?replica=ADDRESS to any request to send it to one of them",
  responses: { 200: { description: "The addresses", content: ADDRESSES } },
};

/** Whether the operation is also served by GET. */
export function allowsGet({ mutates, input }: Operation): boolean {
  return !mutates && Object.keys(input.shape).length === 0;
}

export function openApiDocument(operations: readonly Operation[], version: string): object {
  const paths = operations.map((operation) => [`${API}/${operation.name}`, pathItem(operation)]);
  return {
    openapi: "3.1.0",
    info: { title: "mqb admin API", version },
    security: [{ token: [] }, {}],
    paths: {
      ...Object.fromEntries(paths),
      [`${API}/events`]: { get: EVENTS },
      [`${API}/session`]: { get: SESSION },
      [`${API}/replicas`]: { get: REPLICAS },
    },
    components: { securitySchemes: { token: { type: "http", scheme: "bearer" } }, schemas: { Error: ERROR_SCHEMA } },
  };
}

function pathItem(operation: Operation): object {
  const { name, description, input, output } = operation;
  const json = (schema: object) => ({ content: { "application/json": { schema } } });
  const common = {
    summary: description,
    responses: {
      200: { description: "The result", ...json(output.toJSONSchema()) },
      default: { description: "An error", ...json({ $ref: "#/components/schemas/Error" }) },
    },
  };
  const body = input.toJSONSchema({ io: "input" });
  return {
    post: { operationId: name, requestBody: { required: !!body.required?.length, ...json(body) }, ...common },
    ...(allowsGet(operation) && { get: { operationId: `get_${name}`, ...common } }),
  };
}

import { createRegistry, type Registry } from "@mqb/core";
import { API_VERSION, definePlugin, type Plugin, type SchemeDefinition } from "@mqb/core/plugin";
import { type EndpointFactory, type EndpointOptions, toEndpointDefinition } from "./endpoint.ts";
import { type MiddlewareFactory, type MiddlewareOptions, toMiddlewareDefinition } from "./middleware.ts";

/**
 * Adds endpoints and middlewares that are defined by functions. They are referenced by name, as `{ inventory: config }` or
 * `{ custom: { name: "inventory", config } }`; an endpoint's name is also a URI scheme. Changes do not affect existing routes.
 */
export interface CodeComponents {
  /** @throws A TypeError if the factory is not a function, or a `config` error if the name is already registered. */
  registerEndpoint<Config = unknown>(name: string, factory: EndpointFactory<Config>, options?: EndpointOptions): void;
  registerMiddleware<Config = unknown>(
    name: string,
    factory: MiddlewareFactory<Config>,
    options?: MiddlewareOptions,
  ): void;
  /** Removes an endpoint added by `registerEndpoint`. Returns whether it existed. */
  unregisterEndpoint(name: string): boolean;
  unregisterMiddleware(name: string): boolean;
}

/** Returns a registry of the plugins, and the methods that change it. */
export function createCodeRegistry(plugins: readonly unknown[]): { registry: Registry; components: CodeComponents } {
  const endpoints = new Map<string, Plugin>();
  const middlewares = new Map<string, Plugin>();
  const build = (added?: Plugin): Registry =>
    createRegistry([...plugins, ...endpoints.values(), ...middlewares.values(), ...(added ? [added] : [])]);
  let current = build();

  const add = (to: Map<string, Plugin>, name: string, plugin: Plugin): void => {
    current = build(plugin);
    to.set(name, plugin);
  };
  const remove = (from: Map<string, Plugin>, name: string): boolean => {
    const existed = from.delete(name);
    if (existed) current = build();
    return existed;
  };

  const registry: Registry = {
    get plugins() {
      return current.plugins;
    },
    endpoint: (name) => current.endpoint(name),
    middleware: (name) => current.middleware(name),
    store: (scheme) => current.store(scheme),
    service: (name) => current.service(name),
    scheme: (name) => current.scheme(name),
    names: (what) => current.names(what),
    packageFor: (what, name) => current.packageFor(what, name),
  };

  const components: CodeComponents = {
    registerEndpoint(name, factory, endpointOptions) {
      assertFunction("registerEndpoint", name, factory);
      const definition = toEndpointDefinition(name, factory as EndpointFactory, endpointOptions);
      // A name that is not a valid URI scheme is only usable as a configuration key.
      const schemes = /^[a-z][a-z0-9+.-]*$/.test(name) ? { [name]: schemeOf(name) } : {};
      add(endpoints, name, createPlugin("registerEndpoint", name, { endpoints: { [name]: definition }, schemes }));
    },
    registerMiddleware(name, factory, options) {
      assertFunction("registerMiddleware", name, factory);
      const definition = toMiddlewareDefinition(name, factory as MiddlewareFactory, options);
      add(middlewares, name, createPlugin("registerMiddleware", name, { middlewares: { [name]: definition } }));
    },
    unregisterEndpoint: (name) => remove(endpoints, name),
    unregisterMiddleware: (name) => remove(middlewares, name),
  };
  return { registry, components };
}

function createPlugin(method: string, name: string, parts: Partial<Plugin>): Plugin {
  return definePlugin({ name: `${method}("${name}")`, apiVersion: API_VERSION, ...parts });
}

/** `inventory://orders?size=3` is `{ url: "inventory://orders", size: "3" }`. */
function schemeOf(name: string): SchemeDefinition {
  return {
    endpoint: name,
    ownParams: true,
    config: ({ scheme, body, params }) => ({
      ...(body === "" || body === "//" ? {} : { url: `${scheme}:${body}` }),
      ...Object.fromEntries(params),
    }),
  };
}

function assertFunction(method: string, name: string, factory: unknown): void {
  if (typeof factory !== "function")
    throw new TypeError(`${method}("${name}") needs a function, not ${typeof factory}`);
}

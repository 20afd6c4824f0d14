import type { Registry } from "@mqb/core";
import { UriShapes } from "./fields.ts";

/** Base class that tracks the nesting depth for URI readers and writers. */
export abstract class UriNesting {
  protected readonly registry: Registry;
  protected readonly shapes: UriShapes;
  protected readonly depth: number;

  constructor(registry: Registry, shapes = new UriShapes(), depth = 0) {
    this.registry = registry;
    this.shapes = shapes;
    this.depth = depth;
  }
}

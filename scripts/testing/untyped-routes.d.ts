// The tests of this repository pass invalid configurations and use plugins without types, so their routes are not
// type-checked. scripts/test/library.e2e.test.ts checks the types that applications see.
export {};

declare module "../../packages/core/src/plugin.ts" {
  interface TypeOptions {
    readonly uncheckedRoutes: true;
  }
}

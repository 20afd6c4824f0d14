/** Imports a plugin that is a dependency of the CLI. The bundler replaces this module with static imports. */
export function importPlugin(name: string): Promise<unknown> {
  return import(name);
}

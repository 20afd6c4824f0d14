/** A map whose keys come from messages. It evicts the entry that was set longest ago. */
export class BoundedMap<Value> extends Map<string, Value> {
  private readonly capacity: number;

  constructor(capacity: number) {
    super();
    this.capacity = capacity;
  }

  override set(key: string, value: Value): this {
    this.delete(key);
    if (this.size >= this.capacity) this.delete(this.keys().next().value!);
    return super.set(key, value);
  }

  ensure(key: string, create: () => Value): Value {
    if (!this.has(key)) this.set(key, create());
    return this.get(key) as Value;
  }
}

/** Adds what PDF.js needs and Node 20 or Safari 17 lacks. Call it only in a worker of its own. */
export function addPdfPolyfills(): void {
  const add = (target: object, name: string, value: unknown): unknown =>
    name in target || Object.defineProperty(target, name, { value, writable: true })
  const prototype: object = Object.getPrototypeOf(Object.getPrototypeOf([].values()))
  add(globalThis, 'Iterator', { prototype })
  for (const name of ['filter', 'find', 'some'] as const)
    add(prototype, name, function (this: Iterable<unknown>, test: () => boolean) {
      return [...this][name](test)
    })
  add(ArrayBuffer.prototype, 'transferToFixedLength', function (this: ArrayBuffer, length: number) {
    return this.slice(0, length)
  })
}

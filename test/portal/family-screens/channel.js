// Carries values between a test and its page. Playwright carries no function, map or set by itself.

/** Lists the methods of an object's class, bound to the object. */
function methodsOf(object) {
  const prototype = Object.getPrototypeOf(object)
  if (prototype === null || prototype === Object.prototype) return []
  return Object.entries(Object.getOwnPropertyDescriptors(prototype))
    .filter(([name, { value }]) => name !== 'constructor' && typeof value === 'function')
    .map(([name, { value }]) => [name, value.bind(object)])
}

/**
 * Returns one end of the channel. `callOther(id, args)` calls a function that the other end has sent.
 * With `lendsObjects`, an object that this end sends and gets back is the same object again.
 */
export function openChannel(callOther, { lendsObjects = false } = {}) {
  const sent = []
  const borrowed = new WeakMap()

  function pack(value) {
    if (typeof value === 'function') return { kind: 'function', id: sent.push(value) - 1 }
    if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value
    if (Array.isArray(value)) return value.map(pack)
    if (borrowed.has(value)) return { kind: 'returned', id: borrowed.get(value) }
    if (value instanceof Map) return { kind: 'map', items: pack([...value]) }
    if (value instanceof Set) return { kind: 'set', items: pack([...value]) }
    const id = lendsObjects ? sent.push(value) - 1 : undefined
    return { kind: 'object', id, items: pack([...methodsOf(value), ...Object.entries(value)]) }
  }

  function unpack(value) {
    if (Array.isArray(value)) return value.map(unpack)
    if (value?.kind === undefined) return value
    const { kind, id, items } = value
    if (kind === 'function') return (...args) => callOther(id, args)
    if (kind === 'returned') return sent[id]
    if (kind === 'map') return new Map(unpack(items))
    if (kind === 'set') return new Set(unpack(items))
    const object = Object.fromEntries(unpack(items))
    if (id !== undefined) borrowed.set(object, id)
    return object
  }

  return { pack, unpack, functionOf: (id) => sent[id] }
}

// Changes one value in a call's arguments to an extreme that its schema still allows.
import { callSchema } from '../../primitives/calls/index.ts'
import { encode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { TRANSACTION_LIMITS } from '../../primitives/transaction.ts'
import { times } from './draw.ts'
import { anyOf, U32_MAX } from './moves/choices.ts'
import { keysOf } from './scene.ts'

function distortedList(s, d, { of, min, max }, list) {
  if (list.length === 0) return list
  const at = d.below(list.length)
  return d.of(
    () => list.slice(0, min),
    () => list.toReversed(),
    () => times(max, (i) => list[i % list.length]),
    () => list.with(at, distortedValue(s, d, of, list[at])),
    () => list.with(at, distortedValue(s, d, of, list[at])),
  )()
}

function distortedValue(s, d, shape, value) {
  switch (shape.kind) {
    case 'struct': {
      // A pack without its `originals` starts a second record under one key, which the model lacks.
      const name = d.of(...Object.keys(shape.fields).filter((each) => each !== 'originals'))
      return name
        ? { ...value, [name]: distortedValue(s, d, shape.fields[name], value[name]) }
        : value
    }
    case 'variant':
      return { ...value, value: distortedValue(s, d, shape.options[value.kind], value.value) }
    case 'array':
      return distortedList(s, d, shape, value)
    case 'optional':
      return value === null || d.chance(0.3) ? null : distortedValue(s, d, shape.of, value)
    case 'u32':
      return d.of(0, 1, Math.min(value + 1, U32_MAX), 2 ** 31, U32_MAX)
    case 'u64':
      return d.of(0n, 1n, s.now, 2n ** 53n, 2n ** 63n, 2n ** 64n - 1n)
    case 'i64':
      return d.of(-(2n ** 63n), 2n ** 63n - 1n)
    case 'boolean':
      return !value
    case 'fixedBytes':
      return shape.length === 32 && d.chance(0.7) ? anyOf(s, d).id : d.bytes(shape.length)
    default:
      // The model knows only the words and policy texts that the generators use.
      return value
  }
}

function isWellFormed(schema, args) {
  try {
    return encode(schema, args).length <= TRANSACTION_LIMITS.argumentBytesMax
  } catch (error) {
    if (errorCode(error)?.startsWith('CODEC_')) return false
    throw error
  }
}

/** Now and then the draft gets another caller, a key that has ended, or an extreme value. */
export function distorted(s, d, draft) {
  if (draft.isExact || d.chance(0.8)) return draft
  // Only the calls that the generator meant go into its pools, so these leave `done` out.
  const { done: _, ...bare } = draft
  if (d.chance(0.45)) {
    const by = d.pick(s.accounts())
    return {
      ...bare,
      by,
      args: 'seq' in draft.args ? { ...draft.args, seq: s.seq(by) } : draft.args,
    }
  }
  if (d.chance(0.1)) return { ...bare, signKey: keysOf(draft.by.name).signKey }
  const schema = callSchema(...draft.call.split('.'))
  const args = distortedValue(s, d, schema.shape, draft.args)
  return isWellFormed(schema, args) ? { ...bare, args } : draft
}

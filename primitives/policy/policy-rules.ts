/**
 * Splits policy text into rules and enforces the limits on it, without the Cedar engine. The engine
 * parses and evaluates by recursion, so it must only see text that has passed here. Part of consensus.
 */
import { POLICY_LIMITS } from './policy.ts'
import type { ConsortiumPolicy } from './policy.ts'
import { declarationFault } from './policy-schema.ts'

export interface Token {
  readonly text: string
  /** Offset in the policy text. */
  readonly at: number
}

export interface PolicyRule {
  /** From `@id("…")`, or `rule-N` for the N-th rule. */
  readonly id: string
  readonly effect: 'permit' | 'forbid'
  readonly text: string
  /** Offset in the policy text. */
  readonly at: number
  readonly tokens: readonly Token[]
}

export interface PolicyProblem {
  readonly line: number
  /** Null for a problem outside any rule. */
  readonly rule: string | null
  readonly message: string
}

type Fault = { readonly at: number; readonly message: string }

const TOKEN = /"[^"\n]*"|\w+|::|&&|\|\||[=!<>]=|[^ \n]/g
const SYMBOL = /^(?:\w+|::|&&|\|\||[=!<>]=|[-+*!<>.,;@()[\]{}])$/
/** No spaces or escapes: a string names a value, a rule or a time, and is never a sentence. */
const STRING = /^"[\w.:+-]+"$/
const OPERATORS = new Set('&& || == != <= >= < > + - * ! . [ in has like if when unless'.split(' '))
const CLOSING: ReadonlyMap<string, string> = new Map([
  ['(', ')'],
  ['[', ']'],
  ['{', '}'],
])

export function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split('\n').length
}

/** The rules of a policy whose text and declarations are acceptable. They may still not parse. */
export function acceptableRules({
  text,
  attributes,
}: ConsortiumPolicy): readonly PolicyRule[] | undefined {
  const misdeclared = attributes.some((each, i) => declarationFault(each, attributes.slice(0, i)))
  const split = splitRules(text)
  return misdeclared || 'problem' in split ? undefined : split.rules
}

/** The rules of a text without comments, or its first problem. */
export function splitRules(
  text: string,
): { readonly rules: readonly PolicyRule[] } | { readonly problem: PolicyProblem } {
  const rules: PolicyRule[] = []
  const ids = new Set<string>()
  let total = 0
  for (const tokens of statements(text)) {
    const { id, effect } = headOf(tokens, rules.length + 1)
    const { at } = tokens[0]!
    const refuse = (fault: Fault): { problem: PolicyProblem } => ({
      problem: { line: lineAt(text, fault.at), rule: id, message: fault.message },
    })
    total += tokens.length
    if (total > POLICY_LIMITS.tokens) {
      return refuse({ at, message: `the policy has more than ${POLICY_LIMITS.tokens} tokens` })
    }
    if (rules.length === POLICY_LIMITS.rules) {
      return refuse({ at, message: `the policy has more than ${POLICY_LIMITS.rules} rules` })
    }
    const fault = tokenFault(tokens) ?? shapeFault(tokens)
    if (fault !== undefined) return refuse(fault)
    if (effect !== 'permit' && effect !== 'forbid') {
      return refuse({
        at,
        message: 'a rule starts with permit or forbid, after at most one @id("…")',
      })
    }
    if (ids.has(id)) return refuse({ at, message: 'an earlier rule has the same id' })
    ids.add(id)
    rules.push({ id, effect, text: text.slice(at, tokens.at(-1)!.at + 1), at, tokens })
  }
  if (rules.length > 0) return { rules }
  return { problem: { line: 1, rule: null, message: 'the policy has no rules' } }
}

/** The tokens up to each semicolon. A statement that is too long is cut just beyond the limit. */
function* statements(text: string): Generator<Token[]> {
  let tokens: Token[] = []
  for (const match of text.matchAll(TOKEN)) {
    tokens.push({ text: match[0], at: match.index })
    if (match[0] !== ';' && tokens.length <= POLICY_LIMITS.tokens) continue
    yield tokens
    tokens = []
  }
  if (tokens.length > 0) yield tokens
}

function headOf(
  tokens: readonly Token[],
  position: number,
): { readonly id: string; readonly effect: string | undefined } {
  const head = tokens.slice(0, 5).map(({ text }) => text)
  const id = /^@ id \( "([\w.:+-]{1,64})" \)$/.exec(head.join(' '))?.[1]
  return id === undefined
    ? { id: `rule-${position}`, effect: head[0] }
    : { id, effect: tokens[5]?.text }
}

function tokenFault(tokens: readonly Token[]): Fault | undefined {
  for (const { text, at } of tokens) {
    const quoted = text.length > 1 && text.startsWith('"')
    if (text.length > POLICY_LIMITS.word + (quoted ? 2 : 0)) {
      return { at, message: `a name or string has more than ${POLICY_LIMITS.word} characters` }
    }
    if (quoted && !STRING.test(text)) {
      return { at, message: 'a string has one or more letters, digits or _ . : + - and no spaces' }
    }
    if (!quoted && !SYMBOL.test(text)) return { at, message: unexpected(text) }
  }
  return undefined
}

function unexpected(character: string): string {
  if (character === '"') return 'a string is not closed on its line'
  if (character === '?') return 'templates are not supported'
  if (character === '=') return 'unexpected =; compare with =='
  if (character === ':') return 'unexpected :; write :: after a type (records are not supported)'
  if (/[!-~]/.test(character)) return `unexpected character ${character}`
  const code = character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')
  return `unexpected character U+${code}`
}

/** An open bracket. Its depth as an expression is at most `operators` plus `deepest`. */
interface Group {
  readonly opener: Token | undefined
  operators: number
  /** The largest depth of a group inside it. */
  deepest: number
}

function shapeFault(tokens: readonly Token[]): Fault | undefined {
  const groups: Group[] = [{ opener: undefined, operators: 0, deepest: 0 }]
  for (const [i, token] of tokens.entries()) {
    const { text, at } = token
    let group = groups.at(-1)!
    const repeated = repetitionFault(tokens, i, groups.length === 2 && group.opener?.text === '(')
    if (repeated !== undefined) return { at, message: repeated }
    if (OPERATORS.has(text)) group.operators++
    if (text === ')' || text === ']' || text === '}') {
      if (CLOSING.get(group.opener?.text ?? '') !== text)
        return { at, message: `unexpected ${text}` }
      const depth = group.operators + group.deepest
      groups.pop()
      group = groups.at(-1)!
      group.deepest = Math.max(group.deepest, depth)
    }
    if (group.operators + group.deepest > POLICY_LIMITS.operators) {
      const message = `more than ${POLICY_LIMITS.operators} operators in one expression; split the rule, or use \`in\` with a list`
      return { at, message }
    }
    if (!CLOSING.has(text)) continue
    if (groups.length > POLICY_LIMITS.nesting) {
      return { at, message: `brackets are nested more than ${POLICY_LIMITS.nesting} deep` }
    }
    groups.push({ opener: token, operators: 0, deepest: 0 })
  }
  const { opener } = groups.at(-1)!
  if (opener !== undefined) return { at: opener.at, message: `${opener.text} is not closed` }
  const last = tokens.at(-1)!
  return last.text === ';' ? undefined : { at: last.at, message: 'the rule must end with ;' }
}

/**
 * The engine expands `e is T in x` and `e has a.b` into expressions that repeat `e`. Nested, they
 * would take exponential time. The schema has no use for either.
 */
function repetitionFault(
  tokens: readonly Token[],
  i: number,
  inScope: boolean,
): string | undefined {
  const { text } = tokens[i]!
  if (text === 'is' && !inScope) return '`is` is only supported in the scope of a rule'
  if (text === 'has' && tokens[i + 2]?.text === '.') return '`has` takes one name, not a path'
  return undefined
}

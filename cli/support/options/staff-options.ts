/** Checks the names and titles that go into a staff directory, before anything is sent. */
import {
  DIRECTORY_LIMITS,
  displayText,
} from '../../../primitives/staff-directory/staff-directory.ts'
import { usage } from '../usage.ts'

/** The trimmed value of `option`. Throws `USAGE_CHOICE`. */
export function directoryText(option: string, value: string): string {
  const text = value.trim()
  if (displayText.check(text) === undefined) return text
  throw usage(
    `${option} takes one line of 1 to ${DIRECTORY_LIMITS.charactersMax} characters, without control characters`,
  )
}

export interface StaffName {
  readonly name: string
  readonly title: string | null
}

export function staffName(name: string, title: string | undefined): StaffName {
  return {
    name: directoryText('--name', name),
    title: title === undefined ? null : directoryText('--title', title),
  }
}

interface EnrolOptions {
  readonly name?: readonly string[]
  readonly title?: string
}

/** What `identity enrol` publishes: nothing for a patient, or without a name. */
export function nameToPublish(kind: string, { name, title }: EnrolOptions): StaffName | undefined {
  const refuse = (message: string): never => {
    throw usage(message)
  }
  if (kind === 'patient' || name === undefined)
    return title === undefined ? undefined : refuse('--title is only for staff, and needs --name')
  return name.length === 1 ? staffName(name[0]!, title) : refuse('a staff account has one --name')
}

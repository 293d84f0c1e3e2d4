/** Closing the records to one person. */
export const text = {
  title: 'Refuse a person',
  lead: 'Close all the records to one member of staff, whatever else is shared.',
  question: (name: string): string => `Refuse ${name}?`,
  effect:
    'They cannot read the records here, even in an emergency, until you remove this refusal under Sharing.',
  yes: 'Yes, refuse',
  refused: (name: string): string => `${name} is refused.`,
}

/** Signing in, joining and the account's settings. */
export const text = {
  welcome: 'Your health records, under your control',
  welcomeLead: 'See your records from every hospital, choose who can read them, and see who did.',
  samples: 'Try it as a sample person',
  samplesLead: 'These people and their records are made up.',
  roleAt: (role: string, places: string): string => `${role} at ${places}`,
  signingIn: 'Signing in…',
}

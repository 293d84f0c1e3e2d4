/** What each contract is for. This sentence opens its page in docs/reference/calls/. */
export const CONTRACT_PURPOSES: Readonly<Record<string, string>> = {
  access: 'This contract decides who may open a record, and each decision is an audit entry.',
  anonymization:
    'This contract governs anonymized releases and aggregate queries across institutions.',
  charts: "This contract lists each chart's encrypted records, and what was withdrawn or erased.",
  claims: 'This contract tracks an insurance claim from submission to payment.',
  coin: 'This contract lets patients and institutions pay each other in health coins.',
  consent: 'This contract records what each patient allows and refuses.',
  credentials: 'This contract lets staff make a request by proving a role, without giving a name.',
  drugs: 'This contract traces packs of medicine, and records their orders and recalls.',
  emergency: 'This contract records emergency access without consent, and its review.',
  features: 'This contract lets the members switch optional features on and off by vote.',
  guardians: 'This contract records who may act for a patient, and recovers lost wallets.',
  identity: 'This contract holds the accounts of people and machines, with their keys and roles.',
  membership: "This contract holds the network's members and parameters, which change by vote.",
  policy: "This contract holds the consortium's access policy, and the members' votes on it.",
  records: 'This contract registers records that are stored one by one, rather than in packs.',
  search: "This contract keeps each institution's encrypted index, and decides who may search it.",
  trials: "This contract fixes the order and time of a trial's protocol, entries and results.",
}

/** Menu entries. They are apart from their screens' words, because every page loads them. */
export const menus = {
  invite: 'Invite',
  desk: 'Patient desk',
  import: 'Import',
  approvals: 'Approvals',
  merges: 'Merges',
  feed: 'Feed',
  staff: 'Staff',
  clients: 'Clients',
  reviews: 'Reviews',
  outage: 'Outage',
  proposals: 'Proposals',
  network: 'Network',
  representatives: 'Who acts for me',
  helping: 'People I help',
  emergency: 'Emergency',
}

/** The menu's words for records and clinicians. They load with the first screen. */

export const text = {
  records: 'Records',
  erase: 'Erase',
  patients: 'My patients',
  find: 'Find a patient',
  search: 'Search',
  breakGlass: 'Emergency',
}

/** Menu entries. They are apart from their screens' words, because every page loads them. */
export const menus = {
  research: 'Research',
  catalogue: 'Catalogue',
  studies: 'My studies',
  approvals: 'Studies',
}

/** Menu labels. They are apart from their screens' words, because every page loads them. */
export const menu = {
  home: 'Home',
  sharing: 'Sharing',
  genome: 'Genes',
  activity: 'Activity',
  ask: 'Ask for access',
}

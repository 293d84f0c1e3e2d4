/** The menu's word for trials. It loads with every page, so it has a file of its own. */
export const text = { trials: 'Trials' }

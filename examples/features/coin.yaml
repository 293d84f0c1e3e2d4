feature: coin
confirmers: [1] # they take the monthly fee, and confirm it
coinsPerMonth: 10000
poolPercent: 20 # of each month's coins
purchasesPerMonth: 10000000 # what one confirmer may mint, for fees and purchases together
approvers: [1] # they approve the costs that the pool pays
poolPerCost: 5000
poolPerYear: 20000 # for one account
rewardPerPerson: 100 # for one table of a study

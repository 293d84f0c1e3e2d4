feature: coin
confirmers: [1]
coinsPerMonth: 10000

feature: drugs
manufacturers:
  - { member: 4, prefixes: ['9521004'] }
wholesalers:
  - { member: 3, prefixes: ['9521003'] }
pharmacies:
  - { member: 1, prefixes: ['9521001'] }
  - { member: 2, prefixes: ['9521002'] }
# The sample network has only four members, so the wholesaler is the regulator too.
regulators: [3]

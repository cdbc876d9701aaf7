members: 1

"""Static analysis of rendered NetworkPolicies. Addresses here are only compared; nothing connects to them."""

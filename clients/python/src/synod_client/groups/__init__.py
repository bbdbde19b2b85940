"""Consumer groups. See "How consumers work" in clients/CONFORMANCE.md."""

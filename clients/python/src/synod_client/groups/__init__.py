"""Consumer groups. See "How consumers work" in clients/DESIGN.md."""

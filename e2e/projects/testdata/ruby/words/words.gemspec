Gem::Specification.new do |s|
  s.name = "words"
  s.version = "1.0.0"
  s.summary = "The text of the page"
  s.authors = ["Roboconf"]
end
